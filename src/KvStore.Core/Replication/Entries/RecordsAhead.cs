using System.Runtime.CompilerServices;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>Reads records that are about to be applied, and prefetches the buckets of the next few.</summary>
internal ref struct RecordsAhead(Keyspace keyspace, ReadOnlySpan<byte> records, int count, IncarnationId origin)
{
    private ReadOnlySpan<byte> _rest = records;
    private int _read;

    /// <summary>The bytes after the last record that was read.</summary>
    public readonly ReadOnlySpan<byte> Rest => _rest;

    /// <summary>Reads the next record.</summary>
    /// <exception cref="FormatException">This record or one of the next is malformed.</exception>
    public EntryRecord Read()
    {
        if (_read % Keyspace.MaxAhead == 0 && count - _read > 1)
            Prefetch(Math.Min(count - _read, Keyspace.MaxAhead));
        _read++;
        return EntryRecord.Read(ref _rest, origin);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private readonly void Prefetch(int keys)
    {
        var ahead = _rest;
        for (var i = 0; i < keys; i++)
        {
            EntryRecord.Skip(ref ahead, out var key);
            keyspace.FetchAhead(key);
        }
        keyspace.FetchRecordsAhead();
    }
}
