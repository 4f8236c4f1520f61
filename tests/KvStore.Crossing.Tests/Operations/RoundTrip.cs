using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Operations;

/// <summary>Where the data is while the cluster is empty.</summary>
internal enum Medium
{
    Backup,
    Export,
    RdbFile,
    History,
    ScheduledBackup,

    /// <summary>The console's backup.</summary>
    Download,

    /// <summary>The RDB file that <c>redis-cli --rdb</c> gets.</summary>
    Sync,

    /// <summary>The history, which the node itself restores from.</summary>
    ConsoleUndo,
}

/// <summary>Takes a copy of the data, flushes the cluster, and brings the copy back.</summary>
internal sealed record RoundTrip(int Node, Medium Medium) : Operation
{
    public override IEnumerable<string> Features => [Medium.ToString()];

    public override void Run(Trial trial)
    {
        var site = (ProcessSite)trial.Deployment.Site;
        trial.Data.FollowEvictions(duringWrites: false);
        if (TakeCopy(trial, site) is not { } bringBack)
            return;
        if (trial.Deployment.Call(Node, "FLUSHALL") is { IsError: true } refusal)
            throw new ViolationException(Rule.Deletions, $"FLUSHALL: {refusal}");
        trial.Evictions.AddRewrite();
        var failure = bringBack();
        if (failure is not null && !trial.IsNearLimit)
            throw new ViolationException(Rule.Procedures, failure);
        trial.Deployment.Settle();
        if (failure is not null)
            new Flush(Node, Database: null).Run(trial);
        trial.Data.FollowEvictions(duringWrites: true);
        trial.Data.Audit();
    }

    protected override string Describe() => $"FLUSHALL at n{Node + 1}, and back from its {Medium}";

    // Returns what brings the copy back, and gives its failure if any; null if the settings offer no such copy.
    private Func<string?>? TakeCopy(Trial trial, ProcessSite site)
    {
        var (inside, path) = (new NodeCopies(trial, site, Node), Path.Combine(site.Folder, $"copy-{trial.Operation}"));
        return Medium switch
        {
            Medium.Backup => With("restore", Copy("backup", path)),
            Medium.Export => With("import", Copy("export", path + ".jsonl")),
            Medium.RdbFile => With("import", inside.SaveRdbFile()),
            Medium.ScheduledBackup => With("restore", inside.AwaitScheduledBackup(path)),
            Medium.Download => With("restore", inside.Download(path + ".kvb")),
            Medium.Sync => With("import", inside.Sync(path + ".rdb")),
            Medium.History when trial.HasHistory => () => Kv(site, "restore", "--until", "last-flush", "--missing"),
            Medium.ConsoleUndo when trial.HasHistory => inside.PrepareUndo(path),
            _ => null,
        };

        Func<string?>? With(string verb, string? copy) => copy is null ? null : () => Kv(site, verb, copy);

        string Copy(string verb, string copy) =>
            Kv(site, verb, copy) is { } failure ? throw new ViolationException(Rule.Procedures, failure) : copy;
    }

    private string? Kv(ProcessSite site, params string[] words) => site.Kv(Node, words) is { ExitCode: not 0 } failed
        ? $"kv {string.Join(' ', words)} has failed:\n{failed.Output}"
        : null;
}
