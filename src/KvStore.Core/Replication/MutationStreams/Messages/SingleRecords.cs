using KvStore.Core.Storage.Runs;

namespace KvStore.Core.Replication.Messages;

/// <summary>Enumerates encoded records, with one record for each member of a run.</summary>
public ref struct SingleRecords(ReadOnlySpan<byte> records, IncarnationId origin)
{
    private ReadOnlySpan<byte> _rest = records;
    private EntryRecord _record;
    private MemberRun.Reader _member;

    /// <summary>The current record, until the next move.</summary>
    public readonly EntryRecord Current => _record.IsRun ? Of(_member, _record) : _record;

    /// <summary>Its place in its run; 0 outside one.</summary>
    public readonly int Index => _record.IsRun ? _member.Index : 0;

    /// <summary>The record of one member of a run.</summary>
    public static EntryRecord Of(MemberRun.Reader member, scoped in EntryRecord run) =>
        new((RecordKind)member.Entry.Kind, run.Version, run.Replaced, run.ExpiresAtMs, member.Key, member.Entry.Value);

    /// <summary>For <c>foreach</c>.</summary>
    public readonly SingleRecords GetEnumerator() => this;

    /// <summary>Advances; false at the end.</summary>
    public bool MoveNext()
    {
        if (_record.IsRun && _member.MoveNext())
            return true;
        if (_rest.IsEmpty)
            return false;
        _record = EntryRecord.Read(ref _rest, origin);
        if (_record.IsRun)
            _member = _record.Run.Read();
        return !_record.IsRun || _member.MoveNext();
    }
}
