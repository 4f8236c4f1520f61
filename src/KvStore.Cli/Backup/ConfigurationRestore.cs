using System.Text;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Backup;

/// <summary>
/// Restores the settings and users of a verified backup. Unless the command line asks for all, an empty cluster gets
/// those that it lacks, and any other none.
/// </summary>
internal sealed class ConfigurationRestore(CommandLine line, Terminal terminal, BackupReader file)
{
    /// <summary>Refuses a backup without the users that are asked for. Every cluster has at least one.</summary>
    public void Check()
    {
        if (line.Data!.Flags.Contains("--users") && file.Users.Count == 0)
            throw new FailedException($"nothing was changed: {file.FileName} has no users; leave out --users");
    }

    /// <summary>Returns false if the node refused any.</summary>
    public async Task<bool> RunAsync(NodeConnection connection, bool wasEmpty)
    {
        var isComplete = true;
        var settings = await ChooseAsync(connection, file.Settings, "settings", ["KVDATA", "SETTINGS"], wasEmpty);
        foreach (var words in settings.Select(static setting => setting.Split(' ', 2)))
            isComplete &= await SendAsync(connection, $"setting {words[0]}", ["CONFIG", "SET", .. words]);
        var users = (await ChooseAsync(connection, file.Users, "users", ["ACL", "LIST"], wasEmpty))
            .ConvertAll(static user => user.Split(' '));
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
            if (words[0] == own && !IsOpen(words))
                terminal.WriteError($"kv: warning: user {own} now has the backup's password and permissions");
            isComplete &=
                await SendAsync(connection, $"user {words[0]}", ["ACL", "SETUSER", words[0], "reset", .. words[1..]]);
        }
        return isComplete;
    }

    private static bool IsDefault(string[] user) => user[0] == "default";

    private static bool IsOpen(string[] user) => user.Contains("on") && user.Contains("nopass");

    private static string TextOf(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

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

    private async Task<List<string>> ChooseAsync(
        NodeConnection connection, IReadOnlyList<byte[]> stored, string what, string[] listing, bool wasEmpty)
    {
        List<string> lines = [.. stored.Select(static bytes => TextOf(bytes))];
        if (lines.Count == 0 || line.Data!.Flags.Contains($"--{what}"))
            return lines;
        if (line.Data.Flags.Contains("--data-only"))
            return [];
        var list = await connection.SendAsync([.. listing.Select(Encoding.Latin1.GetBytes)]);
        var skipped = listing[0] == "ACL" ? "user ".Length : 0;
        List<string> present = list.IsError ? [] : [.. list.Items.Select(item => TextOf(item.Bytes.Span[skipped..]))];
        lines.RemoveAll(present.Contains);
        // A default user without a password is that of a new cluster, and no choice of its operator.
        var taken = present.Select(static text => text.Split(' ')).Where(words => !IsDefault(words) || !IsOpen(words))
            .Select(static words => words[0]).ToHashSet(StringComparer.Ordinal);
        var chosen = lines.FindAll(text => wasEmpty && !list.IsError && !taken.Contains(text.Split(' ')[0]));
        if (lines.Count > chosen.Count)
        {
            var count = lines.Count - chosen.Count;
            terminal.WriteError($"kv: warning: {count} of the backup's {what} not restored; --{what} restores all");
        }
        return chosen;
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
