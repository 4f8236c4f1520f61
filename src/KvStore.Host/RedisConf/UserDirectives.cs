using System.Security.Cryptography;
using System.Text;
using KvStore.Commands;
using KvStore.Commands.Users;

namespace KvStore.Host.RedisConf;

/// <summary>Translates <c>requirepass</c>, <c>user</c> and <c>aclfile</c>.</summary>
internal static class UserDirectives
{
    private const string AclFile = "kv.clients.acl-file";
    private const string Password = "kv.clients.password";
    private const string PasswordFile = "kv.clients.password-file";
    private const string Users = "kv.clients.users";

    /// <summary>Returns why clients must log in. The node checks that again before it opens a port.</summary>
    public static LoginSource Translate(Translation conf)
    {
        var users = conf.TakeAll("user").ToList();
        var lines = users.ConvertAll(LineOf);
        var rules = DefaultRules([.. lines, .. ReadAclFile(conf)]);
        var required = TakePassword(conf);
        var password = required?.Text ?? "";
        if (required is { IsFlag: true, IsVariable: false } && password != "")
            conf.Warn(required, "is visible to every user of this machine; prefer kv.clients.password-file");

        // CONFIG REWRITE repeats requirepass as a user. Only a password also protects a lone node's peer port.
        string[] same = ["on", Hash(password), "~*", "&*", "+@all"];
        if (rules?.Where(static r => r != "sanitize-payload").SequenceEqual(same, StringComparer.Ordinal) == true
            && password != ""
            && lines.RemoveAll(static line => DefaultRules([line]) is not null) > 0)
            rules = null;
        if (required is { IsVariable: true } && IsAlreadySet(conf, required, rules))
            required = null;
        if (required is not null && rules is not null)
        {
            conf.Warn(required, "is ignored, as in Redis, because the user default is defined too");
        }
        else if (required is not null && (password == "null" || password != password.Trim()))
        {
            // Akka.NET's reader would drop or trim this text.
            users.Add(required);
            lines.Add($"user default {string.Join(' ', same)}");
        }
        else if (required is not null)
        {
            conf.Set(Password, password, required);
        }
        if (lines.Count > 0 && conf.Native.GetStringList(Users, []).Count > 0)
            throw users[^1].Error($"and {Users} would replace each other; define all users in one of them");
        if (lines.Count > 0)
            conf.Set(Users, lines, users[^1]);

        if (rules is null ? password != "" : !IsOpen(rules))
            return LoginSource.Directive;
        var hasSetting = conf.Native.GetString(Password, "") != ""
            || conf.Native.GetString(PasswordFile, "") != ""
            || (DefaultRules(conf.Native.GetStringList(Users, [])) is { } native && !IsOpen(native));
        return hasSetting ? LoginSource.Setting : LoginSource.None;
    }

    // REDIS_PASSWORD may be meant for a client, so any other password takes precedence.
    private static Directive? TakePassword(Translation conf)
    {
        var all = conf.TakeAll("requirepass");
        var other = all.LastOrDefault(static d => !d.IsPasswordVariable);
        var chosen = other is { Text: not "" } || all.Count == 0 ? other : all[^1];
        foreach (var variable in all.Where(d => d.IsVariable && !d.IsLike(chosen!)))
            conf.Warn(variable, $"is ignored, because {chosen!.Position.Source} sets another password");
        return chosen;
    }

    // So do the settings. A password would replace their user default by one that may do everything.
    private static bool IsAlreadySet(Translation conf, Directive variable, string[]? defaultRules)
    {
        var ownRules = DefaultRules(OwnUsers(conf));
        if ((defaultRules ?? ownRules) is { } rules && IsOpen(rules))
            throw variable.Error("would be ignored, because the user default is defined with nopass; remove one");
        if (ownRules is not null)
        {
            conf.Warn(variable, "is ignored, because kv.clients defines the user default");
            return true;
        }
        var path = conf.Native.GetString(PasswordFile, "")!;
        var own = path == ""
            ? conf.Native.GetString(Password, "")
            : ImageVariables.ReadSecret(path, conf.Native.Find(PasswordFile)!.Position);
        if (own != "" && own != variable.Text)
            conf.Warn(variable, $"is ignored, because {(path == "" ? Password : PasswordFile)} sets another password");
        return own != "";
    }

    private static IEnumerable<string> OwnUsers(Translation conf)
    {
        var (users, path) = (conf.Native.GetStringList(Users, []), conf.Native.GetString(AclFile, "")!);
        if (!File.Exists(path))
            return users;
        var text = DirectiveReader.ReadFile(path, conf.Native.Find(AclFile)!.Position);
        return users.Concat(DirectiveReader.Statements(text).Select(static line => line.Text));
    }

    private static IEnumerable<string> ReadAclFile(Translation conf)
    {
        conf.Map("aclfile", conf.PathOf);
        return conf.Take("aclfile") is { Text: not "" } file
            ? DirectiveReader.Statements(DirectiveReader.ReadFile(conf.PathOf(file), file.Position))
                .Select(static line => line.Text)
            : [];
    }

    private static string LineOf(Directive user)
    {
        // The setting has no quotes, so a password with a space becomes its hash.
        var words = user.Values.Select(word => word switch
        {
            _ when word is ['(', ..] || !word.Any(char.IsWhiteSpace) => word,
            ['>', .. var password] => Hash(password),
            _ => throw user.Error("has a space in a name or a rule"),
        }).Prepend("user").ToList();
        try
        {
            // Checked here to name the line. Passwords are left out because hashing them is slow.
            var rules = words.Where(static word => word is not ['>' or '<', ..]);
            _ = ConfiguredUsers.Read(StoreCommands.Table, "", [string.Join(' ', rules)]);
        }
        catch (FormatException)
        {
            throw user.Error("has an invalid rule; to see which, give the same rules to ACL SETUSER");
        }
        return string.Join(' ', words);
    }

    private static string[]? DefaultRules(IEnumerable<string> lines) => lines
        .Select(static line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Select(static words => words is ["user", .. var rest] ? rest : words)
        .FirstOrDefault(static words => words is ["default", ..])?[1..];

    private static bool IsOpen(string[] rules)
    {
        rules = Array.ConvertAll(rules, static rule => rule.ToLowerInvariant());
        return Array.FindLast(rules, static r => r is "on" or "off" or "reset") is "on"
            && Array.FindLast(rules, static r => r is "nopass" or "resetpass" or "reset" or ['>' or '#', ..])
                is "nopass";
    }

    private static string Hash(string password) =>
        "#" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
}
