using System.Text;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>Restores the settings and users of a verified backup, if the command line asks for them.</summary>
internal sealed class ConfigurationRestore(CommandLine line, Terminal terminal, BackupReader file)
{
    private readonly bool _restoresUsers = line.Data!.Flags.Contains("--users");
    private readonly bool _restoresSettings = line.Data.Flags.Contains("--settings");

    /// <summary>Refuses a backup without the users that are asked for. Every cluster has at least one.</summary>
    public void Check()
    {
        if (_restoresUsers && file.Users.Count == 0)
            throw new FailedException($"nothing was changed: {file.FileName} has no users; leave out --users");
    }

    /// <summary>Returns false if the node refused any.</summary>
    public async Task<bool> RunAsync(NodeConnection connection)
    {
        var isComplete = true;
        foreach (var words in Chosen(file.Settings, _restoresSettings, "settings").Select(static s => s.Split(' ', 2)))
            isComplete &= await SendAsync(connection, $"setting {words[0]}", ["CONFIG", "SET", .. words]);
        var users = Chosen(file.Users, _restoresUsers, "users").ConvertAll(static user => user.Split(' '));
        if (users.Count == 0)
            return isComplete;
        if (users.Exists(IsDefault) && await FindReasonToKeepDefaultAsync(connection) is { } reason)
        {
            users.RemoveAll(IsDefault);
            terminal.WriteError($"kv: warning: user default was not restored: {reason}");
        }
        // The connection's own user is last, because it may lose the right to change the others.
        var own = Encoding.Latin1.GetString((await connection.SendAsync("ACL", "WHOAMI")).Bytes.Span);
        foreach (var words in users.OrderBy(words => words[0] == own))
        {
            isComplete &=
                await SendAsync(connection, $"user {words[0]}", ["ACL", "SETUSER", words[0], "reset", .. words[1..]]);
        }
        return isComplete;
    }

    private static bool IsDefault(string[] user) => user[0] == "default";

    // The backup's default user would replace the password that this cluster was set up with.
    private static async Task<string?> FindReasonToKeepDefaultAsync(NodeConnection connection)
    {
        var info = await connection.SendAsync("INFO", "doctor");
        if (info.IsError)
            return $"only INFO tells whether it is set in this node's configuration: {info}";
        return info.Bytes.Span.IndexOf("configured_default_user:1"u8) >= 0
            ? "it is set in this node's configuration (kv.clients)"
            : null;
    }

    private List<string> Chosen(IReadOnlyList<byte[]> lines, bool isAsked, string what)
    {
        if (!isAsked && lines.Count > 0)
            terminal.WriteError($"kv: warning: the backup's {what} are restored only with --{what}");
        return isAsked ? [.. lines.Select(static bytes => Encoding.Latin1.GetString(bytes))] : [];
    }

    private async Task<bool> SendAsync(NodeConnection connection, string what, string[] command)
    {
        var reply = await connection.SendAsync([.. command.Select(Encoding.Latin1.GetBytes)]);
        var isConfigured = reply.ToString().Contains("(kv.clients)", StringComparison.Ordinal);
        what = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(what));
        if (reply.IsError)
            terminal.WriteError($"kv: {(isConfigured ? "warning: " : "")}{what} was not restored: {reply}");
        else if (!line.Json)
            terminal.WriteLine($"{what} restored");
        return !reply.IsError || isConfigured;
    }
}
