using KvStore.Core.Log.Reading;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Persisting;

// This is the last step of a FolderRepair. It is safe for three reasons.
//
// No deleted key returns. The replica stays registered, and reports nothing as synced, so the watermark does not
// advance. A record at or below the watermark is dominated at the donor, and is dropped if its key is absent. Above it,
// every tombstone still exists. Statuses report the records' origins as open, so no peer closes one before the merge.
// None of this is true of a forgotten replica, which therefore does not merge. It sets its held writes aside, unless it
// had logged them before the damage.
//
// No vector claims lost data. Mutations keep their numbers, so a lost record leaves an ordinary gap. A stored vector is
// merged only if no damage precedes it.
//
// No commit is rolled back without consent. The replica votes again by the rules for a voter that has lost data
// (docs/internals/consensus.md).

/// <summary>
/// Merges the intact records of a damaged folder into a keyspace that has caught up with a peer, as if they were late
/// messages. Its owner calls <see cref="Prepare"/> and <see cref="Begin"/> during recovery, <see cref="Step"/> while
/// one is due, and <see cref="End"/> once the result is synced.
/// </summary>
public sealed class Salvage
{
    private readonly ReplicaContext _context;
    private readonly Registrations _registrations;
    private readonly Definitions _definitions;
    private readonly Contents _contents;
    private readonly Origins _origins;
    private readonly Quorum _quorum;
    private readonly HeldReturns _returns;
    private readonly ReplicaRecovery _recovery;
    private readonly HashSet<byte[]> _renewedByTail = new(BytesComparer.Instance);
    private FolderSurvey _survey = null!;
    private Pass? _pass;

    internal Salvage(
        ReplicaContext context,
        Registrations registrations,
        Definitions definitions,
        Contents contents,
        Origins origins,
        Quorum quorum,
        HeldReturns returns,
        ReplicaRecovery recovery)
    {
        (_context, _registrations, _definitions, _contents) = (context, registrations, definitions, contents);
        (_origins, _quorum, _returns, _recovery) = (origins, quorum, returns, recovery);
    }

    /// <summary>The possible loss that an operator is asked to accept; null for none.</summary>
    public string? Question
    {
        get
        {
            if (field is not null)
                return field;
            if (_quorum.Electorate.AwaitsConsent)
                return $"this node has lost data, and does not vote. {_quorum.Electorate.Missing}";
            var isPooling = _context.Stage.Salvage is { IsShared: true } && !IsAccepted;
            return isPooling && _quorum.Electorate is { IsDamaged: true, Absent: { } absent }
                ? $"this node has lost data, and waits for {absent}, which may have the only copy"
                : null;
        }
        set;
    }

    /// <summary>True once an operator has accepted that loss.</summary>
    public bool IsAccepted => _quorum.Electorate.IsLossAccepted;

    /// <summary>True if some intact records were neither merged nor set aside.</summary>
    public bool HasLeftovers { get => field || !IsPossible || !IsMerged || _survey.HasBrokenReturn; set; }

    /// <summary>True while the replica waits for a <see cref="Step"/>.</summary>
    public bool IsDue => _context.Stage.Salvage is { IsDue: true, IsMerged: false };

    /// <summary>True while the replica waits for the <see cref="End"/>.</summary>
    public bool IsMerged => _context.Stage.Salvage is { IsMerged: true };

    /// <summary>True from <see cref="Begin"/> until <see cref="End"/>.</summary>
    public bool IsRunning => _context.Stage.Salvage is not null;

    /// <summary>
    /// Whether the records can be merged. The peers have kept no tombstones for a replica that was forgotten. The
    /// founder of a database has no peers.
    /// </summary>
    private bool IsPossible =>
        IsSameReplica || _context.Registry.Entries.All(entry => entry.ReplicaId == _context.Identity.ReplicaId);

    private bool IsSameReplica =>
        _survey.ReplicaId == _context.Identity.ReplicaId && !_context.Registry.DivergesFrom(_survey.Stored.Generation);

    /// <summary>Lets the replica go on, and vote, without intact witnesses.</summary>
    public void Accept() => _quorum.Electorate.IsLossAccepted = true;

    /// <summary>Adds the users of a peer of the same database, while the log is closed.</summary>
    public void LearnUsers(DefinitionSet theirs)
    {
        _definitions.Merge(theirs);
        _definitions.IsConfirmed = true;
    }

    /// <summary>Takes back the protocol and the users, which are needed before the decision.</summary>
    /// <exception cref="OutdatedBuildException">The folder needs a newer build.</exception>
    public void Prepare(FolderSurvey survey)
    {
        ArgumentNullException.ThrowIfNull(survey);
        _survey = survey;
        _definitions.IsDamaged = true;
        if (survey.RequiredProtocol > _context.Settings.NewestProtocol)
            throw _context.StoredProtocol.Outdated("The data folder needs", survey.RequiredProtocol);
        _context.StoredProtocol.Require(survey.RequiredProtocol);
        if (!_context.Registry.DivergesFrom(survey.Stored.Generation))
            _definitions.Merge(survey.Definitions);
    }

    /// <summary>Takes back the identity and the promises from after the damage, and withholds the vote.</summary>
    /// <param name="isPooled">Whether the replica takes part in a <see cref="RepairPool"/>.</param>
    public void Begin(bool isPooled)
    {
        var id = _context.Identity.ReplicaId;
        if (id != _survey.ReplicaId && _survey.EarlierIds.Contains(id))
        {
            Keep(new IdentityItem(_survey.ReplicaId, BeginsRebuild: true));
            Keep(new RegistryItem(_survey.Stored.Bytes));
        }
        // A forgotten replica must hear that from a peer, which tells it which writes to hold.
        else if (IsSameReplica && _survey.Stored.Find(id) is { Forgotten: false })
        {
            _registrations.Set(_context.Registry.Merge(_survey.Stored));
        }
        _context.Clock.Observe(_survey.ReservedClock);
        if (_survey.Promised > _quorum.Tail.Promised)
            Keep(new PromiseItem(_survey.Promised));
        _quorum.Electorate.Forget();
        foreach (var found in _survey.Returns.Values)
            Restore(found);
        _context.Stage.Salvage = new(_survey.Origins.Keys, isPooled);
    }

    /// <summary>Merges about so many bytes.</summary>
    /// <param name="byteBudget">The size of the step.</param>
    /// <param name="open">Opens the surveyed files again.</param>
    public void Step(int byteBudget, Func<SalvageReader> open)
    {
        ArgumentNullException.ThrowIfNull(open);
        var pending = _context.Stage.Salvage!;
        if (_pass is null || _pass.Pending != pending)
        {
            Close();
            _pass = new(this, pending, open());
        }
        pending.IsMerged = !IsPossible || _pass.Reader.Step(byteBudget, _pass);
        if (!IsPossible || !pending.IsMerged)
            return;
        var lacksTailValues = AcceptTail(pending);
        // A value that has expired at the donor counts as missing only after its renewal, which is a later record.
        if (!_pass.IsSecond && (_contents.Keyspace.Missing.Now > 0 || lacksTailValues))
        {
            Close();
            (_pass, pending.IsMerged) = (new(this, pending, open()) { IsSecond = true }, false);
            return;
        }
        _definitions.Merge(_survey.Definitions);
    }

    /// <summary>Lets the replica serve.</summary>
    public void End()
    {
        Close();
        _context.Stage.Salvage = null;
        _context.NeedsTick = true;
    }

    /// <summary>Closes the file that is being merged.</summary>
    public void Close() => _pass?.Reader.Dispose();

    // An unreadable record may have ended the return, and a second merge would bring deleted keys back.
    private void Restore(HeldReturn found)
    {
        if (_returns.Find(found.Item.Id) is { } held)
        {
            if (found.Item.Phase > held.Item.Phase)
                Keep(found.Item);
        }
        else if (found.Pages.Count > 0)
        {
            found.Item = found.Item with { Phase = ReturnPhase.Saving, Obstacle = MergeObstacle.UnknownCutoff };
            _returns.Add(found);
        }
    }

    // Returns whether the tail renews values that have expired here.
    private bool AcceptTail(PendingSalvage pending)
    {
        if (_survey.Tail is not { Entry: var entry } tail || entry.Origin != _registrations.CommitOrigin)
            return false;
        // A tail after unreadable commits would refuse the entries that take their numbers. A pool fills the gap first.
        if (!pending.IsPooled && !_origins.Of(entry.Origin).Holds(entry.First - 1))
            return false;
        _quorum.Tail.Accept(tail);
        _renewedByTail.Clear();
        if (_quorum.Tail.Proposal is { } stored)
            _renewedByTail.UnionWith(_contents.Renewals.KeepAndListDropped(stored.Entry));
        return _renewedByTail.Count > 0;
    }

    private void Merge(LogItem item, bool isAfterGap)
    {
        switch (item)
        {
            case MutationsItem { Message: var message }:
                if (_origins.Of(message.Origin).Holds(message.First, message.Last))
                    break;
                if (_origins.Of(message.Origin).IsClosed)
                    HasLeftovers = true;
                else
                    Keep(item);
                break;
            case EntriesItem entries:
                Merge(entries);
                break;
            // These describe all data before them, so they are false after a gap.
            case CoveredItem or BeyondItem when !isAfterGap && IsSameReplica:
            case FlushVersionItem or RenewalsItem or TermItem:
                Keep(item);
                break;
            default:
                break;
        }
    }

    private void Merge(EntriesItem entries)
    {
        var news = new RecordBuffer();
        for (var records = entries.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            var mark = _origins.Of(record.Version.Incarnation).Mark;
            // The donor may have dropped a value whose renewal only this folder has.
            var mayBeNew = record.WrittenClock > mark.Clock || record.ExpiresAtMs != 0;
            if (mayBeNew && !_contents.IsCollected(record))
                news.Add(record, IncarnationId.None);
        }
        if (news.Count > 0)
            Keep(new EntriesItem(news.Count, news.Take()));
    }

    private void RestoreMissing(LogItem item)
    {
        if (item is EntriesItem entries)
            RestoreMissing(new SingleRecords(entries.Records.Span, IncarnationId.None));
        if (item is not MutationsItem { Message: var message })
            return;
        RestoreMissing(new SingleRecords(message.Records.Span, message.Origin));
        // A patch may have lacked its document in the first pass.
        Merge(item, isAfterGap: true);
    }

    private void RestoreMissing(SingleRecords records)
    {
        var (values, renewed) = (new RecordBuffer(), new RecordBuffer());
        foreach (var record in records)
        {
            if (_renewedByTail.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(record.Key))
                renewed.Add(record, IncarnationId.None);
            if (record.Kind == RecordKind.Value && _contents.Keyspace.TryGet(record.Key, out var entry)
                && entry.Kind == EntryKind.Missing && entry.Version == record.Version)
                values.Add(record, IncarnationId.None);
        }
        if (values.Count > 0)
            Keep(new EntriesItem(values.Count, values.Take()));
        if (renewed.Count > 0)
            _contents.Renewals.Add(renewed.Take().Span);
    }

    private void Keep(LogItem item)
    {
        _recovery.Apply(item);
        _context.Outbox.PersistNow(item);
    }

    private sealed class Pass(Salvage salvage, PendingSalvage pending, SalvageReader reader) : LogItemSink
    {
        private long _items;

        public PendingSalvage Pending => pending;

        public SalvageReader Reader => reader;

        public bool IsSecond { get; init; }

        public override void Apply(LogItem item)
        {
            if (++_items <= salvage._survey.VoidItems)
                return;
            if (IsSecond)
                salvage.RestoreMissing(item);
            else
                salvage.Merge(item, isAfterGap: reader.Gaps > 0);
        }
    }
}
