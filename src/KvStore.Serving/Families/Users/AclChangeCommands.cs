using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Users;

namespace KvStore.Serving.Families.Users;

/// <summary>The subcommands of ACL that make and change users, and try them out.</summary>
internal static class AclChangeCommands
{
    private const int MaxGeneratedBits = 4096;

    /// <summary><c>ACL SETUSER name [rule …]</c>: all the rules are applied, or none.</summary>
    public static void SetUser(ref CommandContext context)
    {
        var name = Encoding.Latin1.GetString(context[2]);
        if (name.AsSpan().ContainsAny(RuleBuilder.Blanks))
        {
            context.Reply.Error("ERR Usernames can't contain spaces or null characters"u8);
            return;
        }
        if (RefusesChanges(ref context))
            return;
        var before = context.Users.Find(name)?.Rules ?? UserRules.None;
        var words = new List<string>();
        for (var i = 3; i < context.Count; i++)
            words.Add(Encoding.Latin1.GetString(context[i]));
        var modifiers = RuleBuilder.Join(words, out var unmatched);
        if (unmatched is not null)
        {
            context.Reply.Error($"ERR Unmatched parenthesis in acl selector starting at '{unmatched}'.");
            return;
        }
        var passwords = context.Session.Continuation as Passwords ?? new Passwords(modifiers, before.Credentials);
        if (!passwords.IsOver && Passwords.AreIn(modifiers))
        {
            if (!context.IsNested)
            {
                context.Suspend(passwords);
                return;
            }
            passwords.Run();
        }
        var builder = new RuleBuilder(context.Table, before);
        foreach (var modifier in modifiers)
        {
            if (builder.Apply(modifier, passwords) is not { } why)
                continue;
            context.Reply.Error($"ERR Error in ACL SETUSER modifier '{modifier}': {why}");
            return;
        }
        var rules = builder.Build();
        Answer(ref context, rules.Refusal ?? context.Users.Put(name, rules));
    }

    /// <summary><c>ACL DELUSER name [name …]</c>: answers how many there were.</summary>
    public static void DeleteUsers(ref CommandContext context)
    {
        if (RefusesChanges(ref context))
            return;
        for (var i = 2; i < context.Count; i++)
        {
            if (!context[i].SequenceEqual("default"u8))
                continue;
            context.Reply.Error("ERR The 'default' user cannot be removed"u8);
            return;
        }
        var deleted = 0;
        for (var i = 2; i < context.Count; i++)
        {
            var name = Encoding.Latin1.GetString(context[i]);
            if (context.Users.Find(name) is null)
                continue;
            if (context.Users.Delete(name, context.Session) is { } refusal)
            {
                context.Reply.Error(refusal);
                return;
            }
            deleted++;
        }
        context.Reply.Integer(deleted);
    }

    /// <summary><c>ACL DRYRUN user command [argument …]</c>: whether the user may execute a command.</summary>
    public static void DryRun(ref CommandContext context)
    {
        if (context.Users.Find(Encoding.Latin1.GetString(context[2])) is not { } user)
        {
            context.Reply.Error($"ERR User '{context.Text(2)}' not found");
            return;
        }
        var spec = context.Names.Find(context[3]);
        if (spec is { Subcommands.Count: > 0 } && context.Count > 4)
            spec = spec.FindSubcommand(context[4]);
        var arguments = context.Arguments.From(3);
        if (spec is null)
            context.Reply.Error($"ERR Command '{context.Text(3)}' not found");
        else if (!spec.Accepts(arguments.Count))
            context.Reply.Error(Errors.WrongArity(spec));
        else if (context.Users.FindRefusal(spec, arguments, user, context.Session.Database) is { } refusal)
            context.Reply.Bulk(RefusalText.Naming(refusal.Kind, Encoding.Latin1.GetString(refusal.Name), user.Name));
        else
            context.Reply.Ok();
    }

    /// <summary><c>ACL GENPASS [bits]</c>: a password that can't be guessed, in hexadecimal digits.</summary>
    public static void GeneratePassword(ref CommandContext context)
    {
        var bits = 256L;
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArguments(in context));
            return;
        }
        if (context.Count == 3 && !context.TryInteger(2, out bits))
            return;
        if (bits is <= 0 or > MaxGeneratedBits)
        {
            context.Reply.Error(
                "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up "u8
                    + "to 4096"u8);
            return;
        }
        context.Reply.Bulk(RandomNumberGenerator.GetHexString((int)((bits + 3) / 4), lowercase: true));
    }

    /// <summary>
    /// Answers why no user can be changed now: while the node loads it takes over the users of the cluster, and what it
    /// could not keep would be gone.
    /// </summary>
    public static bool RefusesChanges(ref CommandContext context)
    {
        var refusal = context.Server.Loading ? Errors.Loading : context.Server.WriteRefusal;
        if (refusal is not null)
            context.Reply.Error(refusal);
        return refusal is not null;
    }

    private static void Answer(ref CommandContext context, string? refusal)
    {
        if (refusal is null)
            context.Reply.Ok();
        else
            context.Reply.Error(refusal);
    }
}
