using System.Net;
using System.Text;
using KvStore.Commands.Tests;
using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>
/// The procedures that copy the data inside a real node, and so share its memory. Each returns the path of the copy, or
/// null if the plan offers none.
/// </summary>
internal sealed class NodeCopies(Trial trial, ProcessSite site, int node)
{
    /// <summary>SYNC puts a mark of this length before and after the file.</summary>
    private const int MarkBytes = 40;

    /// <summary>Separates a moment from the writes before and after it.</summary>
    private static readonly TimeSpan MomentMargin = TimeSpan.FromSeconds(1);

    public string? SaveRdbFile()
    {
        var path = site.RdbFileOf(node);
        File.Delete(path);
        if (!trial.Deployment.Settings.Has(SettingTable.RdbFile) && !TryRestartWith(SettingTable.RdbFile, path))
            return null;
        new Save(node).Run(trial);
        site.Await(() => File.Exists(path) ? null : "SAVE has written no RDB file");
        return path;
    }

    public string? AwaitScheduledBackup(string folder)
    {
        Directory.CreateDirectory(folder);
        if (!TryRestartWith(SettingTable.BackupFolder, folder))
            return null;
        site.Await(() => trial.Deployment.Info(node) is var info && info["backup_last_age_seconds"] == "-1"
            ? $"no scheduled backup is taken: {info["backup_last_error"]}"
            : null);
        return Directory.GetFiles(folder, "*.kvb").Single();
    }

    public string Download(string path) => site.SaveResponse(node, "backup", json: null, path) == HttpStatusCode.OK
        ? path
        : throw new ViolationException(Rule.Procedures, $"the download has failed: {File.ReadAllText(path)}");

    public string? Sync(string path)
    {
        var repliesPath = path + ".resp";
        site.SaveReplies(
            node, TestRequest.Encode(["REPLCONF", "rdb-only", "1"]) + TestRequest.Encode(["SYNC"]), repliesPath);
        ReadOnlySpan<byte> replies = File.ReadAllBytes(repliesPath);
        if (replies.IndexOf("$EOF:"u8) is not (>= 0 and var start))
        {
            // It needs room for a copy in the data folder.
            return trial.IsNearLimit
                ? null
                : throw new ViolationException(Rule.Procedures, $"SYNC: {Encoding.Latin1.GetString(replies)}");
        }
        var marked = replies[(start + "$EOF:".Length)..];
        var file = marked[(MarkBytes + "\r\n".Length)..];
        if (!file.EndsWith(marked[..MarkBytes]))
            throw new ViolationException(Rule.Procedures, "SYNC has sent an incomplete file");
        File.WriteAllBytes(path, file[..^MarkBytes]);
        return path;
    }

    /// <summary>Returns what restores the present moment through the console, and gives its failure if any.</summary>
    public Func<string?> PrepareUndo(string responsePath)
    {
        ((ISite)site).Hold(MomentMargin);
        var order = $$"""{"until":"{{TimeProvider.System.GetUtcNow():O}}","mode":"missing","dryRun":false}""";
        ((ISite)site).Hold(MomentMargin);
        return () =>
        {
            site.SaveResponse(node, "restore", order, responsePath);
            var outcome = File.ReadLines(responsePath).Last();
            var hasResult = outcome.StartsWith("{\"result\"", StringComparison.Ordinal);
            return hasResult ? null : $"the undo has failed: {outcome}";
        };
    }

    private bool TryRestartWith(string setting, string value)
    {
        var deployment = trial.Deployment;
        if (!deployment.Settings.IsDurable && trial.Plan.GroupSize == 1)
            return false;
        deployment.Kill(node);
        deployment.Start(node, KeyValuePair.Create(setting, value));
        deployment.Settle();
        return true;
    }
}
