using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Where the data is while the cluster is empty.</summary>
internal enum Medium
{
    Backup,
    Export,
    RdbFile,
    History,
}

/// <summary>Takes a copy of the data with <c>kv</c>, flushes the cluster, and brings the copy back.</summary>
internal sealed record RoundTrip(int Node, Medium Medium) : Operation
{
    public override IEnumerable<string> Features => [Medium.ToString()];

    public override void Run(Trial trial)
    {
        var site = (ProcessSite)trial.Deployment.Site;
        trial.Data.FollowEvictions(duringWrites: false);
        if (TakeCopy(trial, site) is not { } words)
            return;
        if (trial.Deployment.Call(Node, "FLUSHALL") is { IsError: true } refusal)
            throw new ViolationException(Rule.Deletions, $"FLUSHALL: {refusal}");
        var (exitCode, output) = site.Kv(Node, words);
        if (exitCode != 0 && !trial.IsNearLimit)
            throw Failure(words, output);
        trial.Deployment.Settle();
        if (exitCode != 0)
            new Flush(Node, Database: null).Run(trial);
        trial.Data.FollowEvictions(duringWrites: true);
        trial.Data.Audit();
    }

    protected override string Describe() => $"FLUSHALL at n{Node + 1}, and back from its {Medium}";

    private static ViolationException Failure(string[] words, string output) =>
        new(Rule.Procedures, $"kv {string.Join(' ', words)} has failed:\n{output}");

    // Returns the words with which kv brings the copy back; null if the settings offer no such copy.
    private string[]? TakeCopy(Trial trial, ProcessSite site)
    {
        var (settings, path) = (trial.Deployment.Settings, Path.Combine(site.Folder, $"copy-{trial.Operation}"));
        switch (Medium)
        {
            case Medium.Backup:
                Kv(site, "backup", path);
                return ["restore", path];
            case Medium.Export:
                Kv(site, "export", path + ".jsonl");
                return ["import", path + ".jsonl"];
            case Medium.RdbFile when settings.Has(SettingTable.RdbFile):
                File.Delete(site.RdbFileOf(Node));
                new Save(Node).Run(trial);
                site.Await(() => File.Exists(site.RdbFileOf(Node)) ? null : "SAVE has written no RDB file");
                return ["import", site.RdbFileOf(Node)];
            case Medium.History when trial.HasHistory:
                return ["restore", "--until", "last-flush", "--missing"];
            default:
                return null;
        }
    }

    private void Kv(ProcessSite site, params string[] words)
    {
        if (site.Kv(Node, words) is { ExitCode: not 0 } failed)
            throw Failure(words, failed.Output);
    }
}
