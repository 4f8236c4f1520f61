namespace KvStore.Core.Replication.Health;

// This part decides with which nodes reach reports are exchanged, and when they are sent.
public sealed partial class HealthTracker
{
    private (Reach Reach, IncarnationId[] Voters, long AtMs) _sent = (default, [], 0);
    private long _backlogMs;

    /// <summary>True while it exchanges reach reports. It begins early, so that it knows a sick leader.</summary>
    internal bool IsProbing => _context.Stage.HasHistory;

    /// <summary>Sends the reports that are due at this tick. The group learns of a change sooner.</summary>
    internal void Report(Reach reach, IncarnationId[] voters)
    {
        var isDueToAll = IsDueToAll(reach);
        var hasChanged = reach != _sent.Reach || !voters.AsSpan().SequenceEqual(_sent.Voters);
        (_sent.Reach, _sent.Voters) = (reach, voters);
        if (isDueToAll)
            _sent.AtMs = _context.ElapsedMs;
        foreach (var node in All)
        {
            // A silent node gets reports only for long enough to tell it that it is not heard.
            if (node.SilentMs >= _context.Times.PatienceMs)
                continue;
            if (isDueToAll || IsDueEarly(node, hasChanged))
                Send(node);
        }
    }

    private bool IsDueToAll(Reach reach)
    {
        // Every node learns at once that this replica has gained or lost its majority as the leader.
        var (leads, led) = (reach.MajorityLeader == Self, _sent.Reach.MajorityLeader == Self);
        if (leads != led)
            return true;
        // Beside a status, a report costs its receiver no wake-up of its own.
        var dueMs = Math.Min(_context.NextStatusMs, _sent.AtMs + _context.Settings.StatusIntervalMs);
        return _context.ElapsedMs >= dueMs;
    }

    private bool IsDueEarly(PeerHealth node, bool hasReachChanged)
    {
        if (AsksForReport(node))
            return true;
        // News affects only the election in this group, so other groups wait for the regular report.
        if (!node.IsInGroup)
            return false;
        return hasReachChanged || node.Lags != node.Exchange?.ToldLags;
    }

    private void OnReport(ReachReport report)
    {
        if (Of(report.Replica) is not { Exchange: { } trips } node)
            return;
        var hadEcho = trips.EchoMs != 0;
        node.OnReport(report);
        // The first echo completes the node's round trip, so it does not wait for the regular report.
        var isFirstEcho = !hadEcho && trips.EchoMs != 0;
        if (isFirstEcho || report.Verdict.AsksForReport)
            Send(node);
    }

    /// <summary>The counterpart of <see cref="IsProbing"/> for a peer.</summary>
    private static bool AnswersReports(ReplicaStatus status) => status.Ready || status.Complete;

    private void Probe(PeerHealth node, bool serves, ProtocolReport protocol)
    {
        if (!CanProbe(protocol))
        {
            node.StopProbing();
            return;
        }
        var isNew = node.Trips is null;
        node.StartProbing(serves);
        if (isNew)
            Send(node);
    }

    private bool CanProbe(ProtocolReport theirs) => IsProbing && theirs.Cluster == _context.Protocol().Cluster;

    // Two lost reports in a row are common on a bad link, and must not look like silence.
    private static bool AsksForReport(PeerHealth node) => node.Trips is { IsReportOverdue: true };

    private void Send(PeerHealth node)
    {
        if (node.Exchange is not { } trips || !IsProbing)
            return;
        var verdict = Room with
        {
            ReceiverLags = node.Lags,
            SenderIsBusy = IsBusy,
            BacklogMs = _backlogMs,
            WriteBytes = WriteBytes,
            AsksForReport = AsksForReport(node),
        };
        var report = trips.Next(_sent.Reach, _sent.Voters, verdict);
        _context.Outbox.SendWithoutData(node.Node, report);
    }
}
