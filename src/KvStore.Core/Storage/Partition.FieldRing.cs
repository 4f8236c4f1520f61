namespace KvStore.Core.Storage;

/// <content>
/// How a hash finds its fields. A field is an entry of its own, whose key names the hash (<see cref="StorageKey"/>).
/// The fields hang in a ring on the record of that key; where the key has no entry, which is the rule, the record is
/// bare. Tombstones come first in the ring, and behind them the fields with a value, in the order in which they got
/// one: what clients ask for costs nothing for deleted fields, which stay until all replicas have the deletion.
/// </content>
internal sealed unsafe partial class Partition
{
    // Bare records that lost their last field: they go when no walk that holds on to a link is under way.
    private readonly List<nint> _emptied = [];
    private byte[] _name = [];
    private int _bare;

    /// <summary>The record of the key that a field belongs to; null when there is none.</summary>
    private Record* HashOf(ReadOnlySpan<byte> field)
    {
        var name = NameOfHash(field);
        return FindAny(name, Hash(name));
    }

    private Record* KeyOf(Record* field)
    {
        var hash = HashOf(Record.Key(field));
        return hash != null && hash->IsHash
            ? hash
            : throw new CorruptStateException("Memory corruption detected: a hash field has no parent key.");
    }

    private ReadOnlySpan<byte> NameOfHash(ReadOnlySpan<byte> field)
    {
        var name = StorageKey.Parse(field);
        return StorageKey.In(ref _name, StorageKeyKind.Key, name.Database, name.Key);
    }

    private static (bool IsLive, bool IsExpiring) FieldState(Record* record) =>
        record->IsField && record->Kind == EntryKind.Value ? (true, record->HasExpiry) : default;

    /// <summary>Hangs a new field on its key.</summary>
    private void Attach(Record* field)
    {
        var hash = OpenHash(NameOfHash(Record.Key(field)));
        TallyKey(hash, -1);
        var head = Record.Links(hash);
        JoinRing(field, ref head);
        AddTo(ref head, FieldState(field), +1);
        Record.SetLinks(hash, head);
        TallyKey(hash, +1);
    }

    /// <summary>Takes a field that is about to go out of its ring.</summary>
    private void Detach(Record* field)
    {
        var hash = KeyOf(field);
        TallyKey(hash, -1);
        var head = Record.Links(hash);
        LeaveRing(field, ref head);
        AddTo(ref head, FieldState(field), -1);
        Record.SetLinks(hash, head);
        TallyKey(hash, +1);
        if (head.First == null && hash->IsBare)
            _emptied.Add((nint)hash);
    }

    private static void JoinRing(Record* field, ref RecordLinks head)
    {
        if (head.First == null)
        {
            Record.SetLinks(field, new RecordLinks { Next = field, Previous = field });
            head.First = field;
            return;
        }
        var last = Record.Links(head.First).Previous;
        Record.SetLinks(field, new RecordLinks { Next = head.First, Previous = last });
        SetNext(last, field);
        SetPrevious(head.First, field);
        if (field->Kind != EntryKind.Value)
            head.First = field;
    }

    private static void LeaveRing(Record* field, ref RecordLinks head)
    {
        var links = Record.Links(field);
        SetNext(links.Previous, links.Next);
        SetPrevious(links.Next, links.Previous);
        if (head.First == field)
            head.First = links.Next == field ? null : links.Next;
    }

    /// <summary>A field lies elsewhere now, with the links that it had.</summary>
    private void OnMoved(Record* from, Record* to)
    {
        var links = Record.Links(to);
        if (links.Next == from)
        {
            Record.SetLinks(to, new RecordLinks { Next = to, Previous = to });
        }
        else
        {
            SetPrevious(links.Next, to);
            SetNext(links.Previous, to);
        }
        var hash = KeyOf(to);
        var head = Record.Links(hash);
        if (head.First != from)
            return;
        head.First = to;
        Record.SetLinks(hash, head);
    }

    /// <summary>A field has got or lost its value, or the expiry of it.</summary>
    private void CountField(Record* field, bool wasLive, bool wasExpiring)
    {
        var hash = KeyOf(field);
        TallyKey(hash, -1);
        var head = Record.Links(hash);
        var state = FieldState(field);
        AddTo(ref head, (wasLive, wasExpiring), -1);
        AddTo(ref head, state, +1);
        if (state.IsLive != wasLive)
        {
            LeaveRing(field, ref head);
            JoinRing(field, ref head);
        }
        Record.SetLinks(hash, head);
        TallyKey(hash, +1);
    }

    private static void AddTo(ref RecordLinks head, (bool IsLive, bool IsExpiring) field, int by)
    {
        head.Live += field.IsLive ? by : 0;
        head.Expiring += field.IsExpiring ? by : 0;
    }

    /// <summary>The record of a key, on which fields can hang: a bare one where there was none.</summary>
    private Record* OpenHash(ReadOnlySpan<byte> key)
    {
        var id = Hash(key);
        var record = FindAny(key, id);
        if (record == null)
        {
            record = Allocate(key, 0, hasExpiry: false, RecordForm.Hash);
            Record.SetBare(record);
            Record.SetLinks(record, default);
            AddToBucket(record, id);
            _bare++;
            return record;
        }
        if (record->IsHash)
            return record;
        var entry = Record.View(record, incarnations);
        Tally(record, -1);
        var opened = Allocate(key, entry.Value.Length, record->HasExpiry, RecordForm.Hash);
        Record.SetEntry(opened, entry, incarnations.IndexOf(entry.Version.Incarnation));
        Record.SetLinks(opened, default);
        opened->Next = record->Next;
        opened->LastAccess = record->LastAccess;
        LinkTo(record, id) = Link(opened, id);
        arena.Free((byte*)record, record->Size);
        Tally(opened, +1);
        return opened;
    }

    /// <summary>A bare record with the fields of one that loses its entry.</summary>
    private Record* Strip(Record* record)
    {
        var bare = Allocate(Record.Key(record), 0, hasExpiry: false, RecordForm.Hash);
        Record.SetBare(bare);
        Record.SetLinks(bare, Record.Links(record));
        bare->LastAccess = record->LastAccess;
        _bare++;
        return bare;
    }

    /// <summary>
    /// Hangs all fields on their keys anew, for which it looks at nothing but the keys: links may have rotted, or lead
    /// to what is gone.
    /// </summary>
    private void HangAnew()
    {
        var fields = new List<nint>();
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
            {
                var record = RecordAt(link);
                if (record->IsField)
                    fields.Add((nint)record);
                else if (record->IsHash)
                    Record.SetLinks(record, default);
            }
        }
        foreach (var field in fields)
            Attach((Record*)field);
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
            {
                if (RecordAt(link)->IsBare && Record.Links(RecordAt(link)).First == null)
                    _emptied.Add((nint)RecordAt(link));
            }
        }
        SweepEmptied();
    }

    /// <summary>Removes the bare records that lost their last field. Not while a link is held on to.</summary>
    private void SweepEmptied()
    {
        foreach (var emptied in _emptied)
        {
            var record = (Record*)emptied;
            LinkTo(record, Hash(Record.Key(record))) = record->Next;
            arena.Free((byte*)record, record->Size);
            _bare--;
        }
        _emptied.Clear();
    }

    private static void SetNext(Record* field, Record* next)
    {
        var links = Record.Links(field);
        links.Next = next;
        Record.SetLinks(field, links);
    }

    private static void SetPrevious(Record* field, Record* previous)
    {
        var links = Record.Links(field);
        links.Previous = previous;
        Record.SetLinks(field, links);
    }
}
