using System.Text;
using KvStore.Commands;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Serving.Users;

namespace KvStore.Node;

/// <summary>
/// Reads who gets in at the gateway: <c>kv.clients</c>, and whether <c>kv.protected-mode</c> allows it.
/// </summary>
public static class ClientAccess
{
    private const string Password = "kv.clients.password";
    private const string PasswordFile = "kv.clients.password-file";
    private const string Users = "kv.clients.users";
    private const string Renamed = "kv.gateway.renamed-commands";

    /// <summary>The default user's password, from its setting or its file; empty for none.</summary>
    /// <exception cref="NodeSettingsException">Both are set, or the file is unusable.</exception>
    public static string ReadPassword(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var password = config.GetString(Password) ?? "";
        if (config.GetString(PasswordFile) is { Length: > 0 } file)
        {
            if (password.Length > 0)
            {
                throw new NodeSettingsException(
                    $"{Password} and {PasswordFile} are both set; set only one of them.");
            }
            password = ReadSecret(PasswordFile, file);
        }
        return password;
    }

    /// <summary>Whether the configuration keeps out a client that has neither a password nor a certificate.</summary>
    public static bool IsRestricted(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (settings.Gateway is { Tls.ClientCertificates: ClientCertificates.Required })
            return true;
        if (settings.Users.TryGetValue(User.Default, out var user))
            return !user.IsOpen;
        try
        {
            return UsersFile.Of(settings) is { } file && ReadDefault(file) is { IsOpen: false };
        }
        catch (NodeSettingsException)
        {
            // The stored users apply instead of an unusable file, and the node reports it.
            return true;
        }
    }

    /// <summary>Reads the ACL file as a new database would.</summary>
    /// <exception cref="NodeSettingsException">It is missing or invalid.</exception>
    public static void CheckUsersFile(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (UsersFile.Of(settings) is { } file)
            _ = ReadFile(file, static _ => true);
    }

    /// <summary>Default settings, but for those of <c>kv.clients</c>.</summary>
    /// <exception cref="NodeSettingsException">One is wrong; the message has no password.</exception>
    internal static NodeSettings Read(Config config, GatewaySettings gateway)
    {
        var settings = new NodeSettings
        {
            Users = ReadUsers(config),
            DefaultSource = ReadDefaultSource(config),
            UsersFile = config.GetString(UsersFile.PathSetting) is { Length: > 0 } file ? file : null,
        };
        return Protect(config, gateway, settings);
    }

    /// <summary>Whether protected mode applies to clients.</summary>
    internal static bool IsProtected(Config config) =>
        config.ReadSwitch("kv.protected-mode") && config.ReadSwitch("kv.gateway.protected-mode");

    /// <summary>The users of the configuration, by name.</summary>
    internal static IReadOnlyDictionary<string, UserRules> ReadUsers(Config config)
    {
        try
        {
            return ConfiguredUsers.Read(StoreCommands.Table, ReadPassword(config), config.GetStringList(Users));
        }
        catch (FormatException error)
        {
            throw new NodeSettingsException($"{Users}: {error.Message}", error);
        }
    }

    /// <summary>The commands as clients know them; null if none is renamed or disabled.</summary>
    internal static CommandTable? ReadCommands(Config config)
    {
        try
        {
            return config.GetStringList(Renamed) is { Count: > 0 } lines
                ? RenamedCommands.Apply(StoreCommands.Table, lines)
                : null;
        }
        catch (FormatException error)
        {
            throw new NodeSettingsException($"{Renamed}: an item {error.Message}.", error);
        }
    }

    /// <summary>
    /// Refuses a gateway that would let anybody in from another machine, unless that is what is wanted.
    /// </summary>
    /// <exception cref="NodeSettingsException">The message says what to set.</exception>
    private static NodeSettings Protect(Config config, GatewaySettings gateway, NodeSettings settings)
    {
        var isLocal = !gateway.Listens || gateway.DescribeRemoteHost() is null;
        var needsPassword = settings.Users.TryGetValue(User.Default, out var open) && !open.IsOpen;
        // Certificates that name users are no reason to leave the default one open: anybody could log in as it.
        var needsCertificate =
            gateway.Tls is { ClientCertificates: ClientCertificates.Required, Port: null, NamesUsers: false };
        if (isLocal || needsCertificate || !IsProtected(config))
            return settings;
        if (needsPassword)
            return settings with { ProtectedDefault = open };
        if (open is null && UsersFile.Of(settings) is { } file && ReadDefault(file) is { IsOpen: false } closed)
            return settings with { ProtectedDefault = closed };
        throw new NodeSettingsException(
            $"{gateway.DescribeRemoteHost()}, which allows remote access without a password: set {Password} or "
                + $"{PasswordFile}, or require client certificates (kv.gateway.tls, without user-by-common-name), or "
                + "set kv.protected-mode = off.");
    }

    private static UserSource? ReadDefaultSource(Config config)
    {
        // In hexadecimal, because spaces count in a password.
        if (ReadPassword(config) is { Length: > 0 } password)
            return new([$"password {Convert.ToHexString(Encoding.UTF8.GetBytes(password))}"]);
        var line = config.GetStringList(Users).FirstOrDefault(static line => UserSource.NameOf(line) == User.Default);
        return line is null ? null : new([line]);
    }

    // Only its lines, because each password takes time.
    private static UserRules? ReadDefault(UsersFile file) =>
        ReadFile(file, static line => line.Contains(User.Default, StringComparison.Ordinal))
            .GetValueOrDefault(User.Default);

    private static IReadOnlyDictionary<string, UserRules> ReadFile(UsersFile file, Func<string, bool> isWanted)
    {
        try
        {
            return ConfiguredUsers.ReadFile(StoreCommands.Table, file.Read().Where(isWanted));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new NodeSettingsException($"{file.Name}: {error.Message}", error);
        }
    }

    /// <summary>
    /// A secret in a file of its own, as containers are given them; a line's end behind it does not count.
    /// </summary>
    /// <exception cref="NodeSettingsException">The file can't be read, or is empty.</exception>
    private static string ReadSecret(string setting, string file)
    {
        try
        {
            var secret = UserFile.ReadPassword(file);
            return secret.Length > 0 ? secret : throw new NodeSettingsException($"{setting}: '{file}' is empty.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new NodeSettingsException($"{setting}: '{file}' can't be read: {error.Message}", error);
        }
    }
}
