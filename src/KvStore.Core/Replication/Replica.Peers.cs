namespace KvStore.Core.Replication;

/// <content>Inputs from the cluster: messages of peers, and membership events.</content>
public sealed partial class Replica
{
    /// <summary>Takes in a message of a peer.</summary>
    /// <exception cref="OutdatedBuildException">The cluster uses a protocol that this build lacks.</exception>
    public void Receive(PeerMessage message)
    {
        if (Removals.IsRetired)
        {
            Removals.Receive(message);
            return;
        }
        if (!Upgrades.Admit(message) || !_life.Divergences.Admit(message))
            return;
        if (message is Decided decided && Quorum.EntryOf(decided) is { } entry)
            message = entry;
        Route(message);
        Leadership.Receive(message);
        var term = _context.EstablishedTerm;
        Quorum.Receive(message);
        if (term != _context.EstablishedTerm)
            Leadership.Update();
        _status.SendIfLeaderChanged();
        Groups.Receive(message);
    }

    private void Route(PeerMessage message)
    {
        switch (message)
        {
            case Mutations mutations:
                Groups.Dependencies.Learn(mutations.Dependencies);
                _stream.Receive(mutations);
                break;
            case Marker marker:
                Markers.Receive(marker);
                Window.Advance();
                _stream.Backfills.RequestAll();
                break;
            case Acknowledge or AcknowledgeRequest or CopyRequest or CopyConfirmation or LogSyncRequest or LogSynced:
            case KeptRequest or KeptSessions:
                RouteAcknowledgement(message);
                break;
            case ReplicaStatus status:
                HearClock(status.Name, new(status.NowMs, status.WallMs, status.Ready));
                _life.OnStatus(status);
                break;
            case NodeHeartbeat heartbeat:
                HearClock(heartbeat.Name, new(heartbeat.NowMs, heartbeat.WallMs, heartbeat.Is(NodeTraits.Serving)));
                break;
            case BackfillRequest request:
                _stream.OnBackfillRequest(request);
                break;
            case BackfillEnd end:
                _stream.Receipts.OnEnd(end);
                if (_stream.Backfills.OnEnd(end) is { } holder)
                    _repairs.Scheduler.OnGap(holder);
                break;
            case RegistryUpdate update:
                _life.OnRegistry(update, Upgrades);
                break;
            case RelayedStatus relayed:
                _peers.Registrations.NoteRelayed(relayed);
                break;
            case RemovalRequest or RemovalReport:
                Removals.Receive(message);
                break;
            case ForgetVote vote:
                _absent.OnVote(vote);
                break;
            case GenerationClaim or TermHistory or ForkNotice:
                _life.CompareHistories(message);
                break;
            // A lost leader's changes of indexes count only as far as its mutations do.
            case IndexUpdate late when _stream.Origins.Boundaries.Fences(late.Replica):
            case IndexAnswer answer when _stream.Origins.Boundaries.Fences(answer.Update.Replica):
                break;
            case UsersUpdate or IndexUpdate or IndexRequest or IndexAnswer:
                RouteToDefinitions(message);
                break;
            case DiskReport or ReachReport or StillBusy:
                Health.Receive(message);
                break;
            case DataSize or KeysRead or KeysRestored or ValuesRequest or ValuesReply:
                RouteToData(message);
                break;
            case QuorumMessage or LeaderMove or ClientLoad or GroupMessage or LinkMessage:
            case DefinitionsQuestion or DefinitionsStored or CommitQuestion or CommitAnswer:
                break;
            default:
                Repair(message);
                break;
        }
    }

    private void RouteToDefinitions(PeerMessage message)
    {
        var indexes = (message as IndexAnswer)?.Update ?? message as IndexUpdate;
        var isCurrentElsewhere = indexes is not null && Groups.Directory.IsCurrentElsewhere(indexes.Replica);
        Definitions.Receive(message, isCurrentElsewhere);
    }

    private void RouteToData(PeerMessage message)
    {
        if (message is DataSize size)
            _contents.LoadLimit.Receive(size, _peers);
        else if (message is KeysRead read)
            Data.Reads.Receive(read);
        else if (message is KeysRestored restored)
            Data.Restored.Receive(restored);
        else
            Cold.Receive(message);
    }

    private void RouteAcknowledgement(PeerMessage message)
    {
        switch (message)
        {
            case Acknowledge acknowledge:
                _stream.OnAcknowledge(acknowledge);
                break;
            case AcknowledgeRequest request:
                _stream.OnAcknowledgeRequest(request);
                break;
            case CopyRequest request:
                _stream.Confirmations.Receive(request);
                break;
            case CopyConfirmation confirmation:
                CopyWait.Receive(confirmation);
                break;
            case LogSyncRequest request:
                _stream.Syncs.Receive(request);
                break;
            case LogSynced answer:
                _stream.Syncs.Receive(answer);
                break;
            case KeptRequest request:
                _stream.KeptTransfers.Receive(request);
                break;
            case KeptSessions answer:
                _stream.KeptTransfers.Receive(answer);
                break;
            default:
                break;
        }
    }

    private void Repair(PeerMessage message)
    {
        if (message is DigestRequest { Partition: DigestRequest.Root } digests)
            _life.Divergences.Terms.OnSessionRequest(digests.Replica);
        else if (message is TransferRequest { Cursor: 0 } transfer)
            _life.Divergences.Terms.OnSessionRequest(transfer.Replica);
        var completed = _repairs.Receive(message);
        if (_repairs.Receiver.TakeNewSource() is { } source)
        {
            Returns.Rebuild.BeginLoading(source);
            completed = _repairs.Receive(message);
        }
        if (completed is not null)
            _life.OnCompleted(completed);
    }

    /// <summary>The cluster has a member, this process or another, that is up and reachable.</summary>
    public void MemberUp(string member)
    {
        _peers.MemberUp(member);
        _context.NeedsTick |= !Ready;
        _status.Send();
        _status.Publish();
    }

    /// <summary>The cluster cannot reach a member; it may come back.</summary>
    public void MemberUnreachable(string member) => _peers.MemberUnreachable(member);

    /// <summary>A member's port refuses connections. It counts as dead until it is heard again.</summary>
    public void MemberStopped(string member)
    {
        Health.OnStopped(member, isRemoved: false);
        _context.NeedsTick = true;
    }

    /// <summary>
    /// The cluster removed this process and has admitted it again as another member. Data, incarnation and readiness
    /// stay. <see cref="MemberUp"/> with the new name follows.
    /// </summary>
    public void Rename(string member) => _peers.Rename(member);

    /// <summary>A member is gone from the cluster and does not come back as the same.</summary>
    public void MemberRemoved(string member)
    {
        foreach (var replica in _peers.MemberRemoved(member))
            _stream.Origins.RemoveUnwritten(replica);
        Groups.MemberRemoved(member);
    }

    private void HearClock(string node, ClockReading reading)
    {
        if (node == _context.Identity.Name)
            return;
        _context.Time.Hear(node, reading, Ready);
        _contents.Keyspace.Advance(NowMs);
    }
}
