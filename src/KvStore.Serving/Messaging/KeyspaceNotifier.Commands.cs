using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <content>Collects the changes of a command that runs here, and names its events.</content>
public sealed partial class KeyspaceNotifier
{
    /// <summary>
    /// So far back a change is looked for that another belongs to: what a command does to one key stands together, and
    /// one that writes very many keys must not compare them all.
    /// </summary>
    private const int MaxDistance = 4;

    private readonly RunningTransaction _running = parts.Running;
    private readonly List<KeyChange> _changes = [];
    private readonly List<(KeyEvent Event, byte[] Key)> _named = [];
    private readonly HashSet<byte[]> _absent = new(BytesComparer.Instance);

    private readonly Dictionary<string, CommandEvents> _eventsByCommand = parts.Table.Types.All
        .SelectMany(static type => type.Events)
        .Concat(CommandEvents.Common.Select(static common => (common.Key, common.Value)))
        .ToDictionary(StringComparer.Ordinal);

    void ICommandObserver.OnExecuting(ref readonly CommandContext context)
    {
        _depth++;
        _absent.Clear();
        if ((Wanted & (KeyspaceEventClasses.Misses | KeyspaceEventClasses.New)) != KeyspaceEventClasses.None)
            FindAbsent(in context);
    }

    void ICommandObserver.OnExecuted(ref readonly CommandContext context)
    {
        _depth--;
        // A removal in slices has its events with the last one, unless it names one earlier.
        if (context.IsSuspended && _named.Count == 0)
            _changes.Clear();
        if (_changes.Count == 0 && _named.Count == 0)
            return;
        var events = _eventsByCommand.GetValueOrDefault(context.Spec.Name);
        if (_named.Count > 0)
            PublishNamed(in context);
        else if (events is { Moves: true })
            PublishMove(events, in context);
        else
            PublishEach(events, in context);
        _named.Clear();
        _changes.Clear();
    }

    // What a command looks for and does not find: Redis says so at once where it reads, and of what it then writes that
    // it is new.
    private void FindAbsent(ref readonly CommandContext context)
    {
        var spec = context.Spec;
        var reads = spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandTraits.NotifiesMiss);
        foreach (var i in spec.KeysIn(context.Arguments))
        {
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                continue;
            _absent.Add(context[i].ToArray());
            if (reads)
                _local.PublishUnreplicated(KeyEvent.Miss, context.Keyspace.Database, context[i]);
        }
    }

    // The members of a collection are entries of their own, and their changes within one command one change of the
    // collection. A key that a command removes to write it again was written; one that it writes twice, as MSET may,
    // was written twice.
    private void Remember(StorageKey name, in EntryView entry, WriteStage stage)
    {
        var isWritten = entry.Kind == EntryKind.Value;
        var change = Find(name);
        if (change is null || (isWritten && change.IsWritten && !name.IsMember && change.Collection == KeyType.None))
        {
            change = new KeyChange(name.Database, name.Key.ToArray(), name.Collection) { Type = TypeOf(name) };
            _changes.Add(change);
        }
        change.IsWritten = isWritten || (name.IsMember && change.IsWritten);
        change.HasExpiry = entry.ExpiresAtMs != 0;
        (change.Number, change.Stage) = (NextNumber, stage);
    }

    private KeyChange? Find(StorageKey name)
    {
        for (var i = _changes.Count - 1; i >= Math.Max(0, _changes.Count - MaxDistance); i--)
        {
            if (_changes[i].Database == name.Database && name.Key.SequenceEqual(_changes[i].Key))
                return _changes[i];
        }
        return null;
    }

    private void PublishMove(CommandEvents events, ref readonly CommandContext context)
    {
        // A module may also have updated the values that refer to the key.
        for (var i = _changes.Count - 1; i >= 0; i--)
        {
            if (!context[1].SequenceEqual(_changes[i].Key) && !context[2].SequenceEqual(_changes[i].Key))
                _changes.RemoveAt(i);
        }
        foreach (var change in _changes.Where(static c => c.IsWritten))
            Publish(KeyEvent.New, change);
        foreach (var change in _changes.Where(static c => !c.IsWritten))
            Publish(events.Removed, change);
        foreach (var change in _changes.Where(static c => c.IsWritten))
            Publish(events.Written, change);
    }

    private void PublishNamed(ref readonly CommandContext context)
    {
        foreach (var (keyEvent, key) in _named)
        {
            // Without a change there is no mutation for the event to travel with, so it stays on this node.
            if (_changes.FindLast(c => c.Key.AsSpan().SequenceEqual(key)) is not { } change)
            {
                _local.PublishUnreplicated(keyEvent, context.Keyspace.Database, key);
                continue;
            }
            if (change.IsWritten && _absent.Remove(key))
                Publish(KeyEvent.New, change);
            Publish(keyEvent, change);
            if (keyEvent.RemovesMembers && context.Keyspace.TypeOf(key) == KeyType.None)
                Publish(KeyEvent.Delete, change);
        }
    }

    private void PublishEach(CommandEvents? events, ref readonly CommandContext context)
    {
        foreach (var change in _changes)
        {
            if (change.IsWritten && _absent.Remove(change.Key))
                Publish(KeyEvent.New, change);
            var said = events is null ? EventOf(change.IsWritten, change.Collection, change.Type)
                : !change.IsWritten ? events.Removed
                : !change.HasExpiry && events.WrittenWithoutExpiry is { } without ? without
                : events.Written;
            Publish(said, change);
            if (change is { IsWritten: true, HasExpiry: true } && events is { SetsExpiry: true }
                && !KeepsExpiry(in context))
                Publish(KeyEvent.Expire, change);
            if (said is { RemovesMembers: true } && context.Keyspace.TypeOf(change.Key) == KeyType.None)
                Publish(KeyEvent.Delete, change);
        }
    }

    private static bool KeepsExpiry(ref readonly CommandContext context)
    {
        for (var i = 3; i < context.Count; i++)
        {
            if (context.Is(i, "KEEPTTL"u8))
                return true;
        }
        return false;
    }

    private void Publish(KeyEvent? named, KeyChange change)
    {
        if (named is not { } keyEvent)
            return;
        if (change.Stage == WriteStage.Drafted)
        {
            _running.HoldEvent(new NamedEvent((int)keyEvent.Class, keyEvent.Name, change.Database, change.Key));
            return;
        }
        _local.Publish(keyEvent, change.Database, change.Key);
        if (!_running.HoldsEffects)
            peers.Add(change.Number, keyEvent, change.Database, change.Key);
        else if (peers.Wanted != KeyspaceEventClasses.None)
            ShareAtCommit(keyEvent, change);
    }

    // The numbers of a transaction's mutations are final only then.
    private void ShareAtCommit(KeyEvent keyEvent, KeyChange change) => _running.Hold(
        () => peers.Add(replica.Status.LastNumber, keyEvent, change.Database, change.Key), change.Key.Length);

    /// <summary>What became of a key within one command.</summary>
    private sealed class KeyChange(int database, byte[] key, KeyType collection)
    {
        public int Database => database;

        public byte[] Key => key;

        public KeyType Collection => collection;

        public CollectionType? Type { get; init; }

        public bool IsWritten { get; set; }

        public WriteStage Stage { get; set; }

        public bool HasExpiry { get; set; }

        /// <summary>The last mutation of the change, with which its events travel.</summary>
        public long Number { get; set; }
    }
}
