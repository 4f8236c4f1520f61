using KvStore.Core.Replication;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Storage;
using KvStore.Node.Disk;
using KvStore.Node.Observation;

namespace KvStore.Node.Reporting;

/// <summary>Logs when a node waits for its cluster, finds two databases in it, or loses a replica.</summary>
internal sealed class DatabaseLog(ILoggingAdapter log, Replica replica)
{
    /// <summary>Nodes that start together find each other in less.</summary>
    private const long PatienceMs = 10_000;

    private const long RepeatMs = 60_000;

    private long? _waitingWarningAtMs;
    private long? _rivalErrorAtMs;
    private IReadOnlyList<CommitFork> _forks = [];
    private long _forgotten;
    private FlushBound _flush;
    private bool _hasStoppedLoading;

    /// <summary>Called with every tick.</summary>
    public void Observe()
    {
        ObserveWaiting();
        ObserveRival();
        ObserveForks();
        ObserveForgotten();
        ObserveFlush();
        ObserveShortage();
    }

    private void ObserveShortage()
    {
        var shortage = replica.Status.Shortage;
        if (shortage is not null && !_hasStoppedLoading)
            log.Error("{0}; {1}", ShortageText.Cause(shortage), ShortageText.Remedy(shortage));
        else if (shortage is null && _hasStoppedLoading)
            log.Info("the node goes on loading, because the data may fit now");
        _hasStoppedLoading = shortage is not null;
    }

    private void ObserveFlush()
    {
        if (replica.Returns.UnreplicatedFlush == _flush)
            return;
        _flush = replica.Returns.UnreplicatedFlush;
        log.Warning(
            "the {0} of {1:u} may not have reached the majority, and is not repeated because it would delete "
                + "their data; run it again if you still want that",
            _flush.Database is { } only ? $"FLUSHDB in database {only}" : "FLUSHALL",
            DateTimeOffset.FromUnixTimeMilliseconds(_flush.Version.UnixMs));
    }

    private void ObserveForgotten()
    {
        var count = replica.Status.Counters.ForgottenByVote;
        foreach (var forgotten in replica.Status.Forgotten.TakeLast((int)(count - _forgotten)))
            log.Warning("{0}", forgotten.Text);
        _forgotten = count;
    }

    private void ObserveWaiting()
    {
        var question = replica.Persistence.Salvage.Question;
        if ((question ?? replica.Administration.AwaitedMajority) is not { } reason)
        {
            _waitingWarningAtMs = null;
            return;
        }
        _waitingWarningAtMs ??= replica.ElapsedMs + PatienceMs;
        if (replica.ElapsedMs < _waitingWarningAtMs)
            return;
        _waitingWarningAtMs = replica.ElapsedMs + RepeatMs;
        if (question is not null)
        {
            log.Error("{0}; {1}", question, DamagedFiles.Remedy(replica.Administration.Gateway));
            return;
        }
        log.Warning("this node is not serving yet: {0}. Start the others; {1}", reason, RemedyWithoutPeers());
    }

    private string RemedyWithoutPeers() => replica switch
    {
        { Administration.AwaitsCompleteCopy: true } =>
            "if every copy is lost, move this group's folders aside, and restart with kv.discovery.founders above 0",
        { Persistence.NeedsDonor: true } =>
            "if they are lost, copy this node's folder, and restart it once with kv.log.accept-damage = on",
        { Administration.AwaitsReturn: true } =>
            "if they are lost, restart this one with kv.replication.merge-on-return = off",
        { Administration.AwaitsSeeds: true } => Concerns.WithoutSeeds,
        { Administration.AwaitsConsent: true } => Concerns.WithoutTheRest,
        _ => Concerns.WithoutMajority,
    };

    private void ObserveForks()
    {
        var forks = replica.Administration.Forks;
        if (ReferenceEquals(forks, _forks))
            return;
        foreach (var fork in forks.Except(_forks))
            log.Error("{0}; {1}", $"{fork.Text} (commit {fork.Number} was decided twice)", fork.Remedy);
        _forks = forks;
    }

    private void ObserveRival()
    {
        if (replica.Administration.Rival is not { } rival)
        {
            _rivalErrorAtMs = null;
            return;
        }
        if (replica.ElapsedMs < _rivalErrorAtMs)
            return;
        _rivalErrorAtMs = replica.ElapsedMs + RepeatMs;
        log.Error("{0}; {1}", rival.Text, rival.Remedy);
    }
}
