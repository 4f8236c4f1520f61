using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Keys;

/// <summary>
/// SWAPDB. The database is part of each stored key, so the command copies both databases, deletes their keys and writes
/// them back crosswise. The writes must fit in one message, so that no peer or restarted node has half of a swap.
/// </summary>
internal static class SwapCommand
{
    /// <summary>The most keys and members of both databases. Other clients wait while they are rewritten.</summary>
    private const int MaxEntries = 50_000;

    /// <summary>A key is deleted and written, and each of these may also write its expiry entry.</summary>
    private const int RecordsPerKey = 4;

    /// <summary>The most that a storage key adds to a key and a member's name.</summary>
    private const int NameOverheadBytes = StorageKey.MaxOverheadBytes;

    public static void Swap(ref CommandContext context)
    {
        if (!TryIndex(ref context, 1, "ERR invalid first DB index"u8, out var first)
            || !TryIndex(ref context, 2, "ERR invalid second DB index"u8, out var second))
            return;
        var settings = context.Replica.Administration.Settings;
        // Earlier writes of this turn may already take a part of the message.
        var maxBytes = settings.LongestMessageBytes - (settings.MessageBytes / 2);
        var (databases, session) = (context.Databases, context.Session);
        if ((databases.RefusalOf(session, first) ?? databases.RefusalOf(session, second)) is { } refusal)
            context.Reply.Error(refusal);
        else if (first == second || TrySwap(in context, first, second, maxBytes))
            context.Reply.Ok();
        else
            context.ExceedLimit(TooLarge(maxBytes));
    }

    private static string TooLarge(int maxBytes) =>
        $"ERR SWAPDB can rewrite at most {MaxEntries} keys and members and {maxBytes} bytes, and these databases have "
        + "more; nothing was changed. To replace one with the other, run FLUSHDB in the old one, then SCAN the new one "
        + "and MOVE each key; readers miss some keys meanwhile";

    private static bool TryIndex(ref CommandContext context, int argument, ReadOnlySpan<byte> error, out int index)
    {
        var isValid = AsciiInteger.TryParse(context[argument], out var value) && value == (int)value;
        if (!isValid)
            context.Reply.Error(error);
        index = (int)value;
        return isValid;
    }

    private static bool TrySwap(ref readonly CommandContext context, int firstIndex, int secondIndex, int maxBytes)
    {
        var (first, second) = (context.Database(firstIndex), context.Database(secondIndex));
        var copies = new Copies(context.Replica.Data, maxBytes);
        if (first.Count + second.Count > MaxEntries || !copies.TryAdd(first) || !copies.TryAdd(second))
            return false;
        first.Account.ChargeWrite(copies.Bytes);
        using var prepayment = first.Account.Prepay();
        foreach (var copy in copies.All)
            copy.Source.Delete(copy.Key);
        foreach (var copy in copies.All)
        {
            var target = copy.Source == first ? second : first;
            if (copy.Members is null)
                target.Set(copy.Key, copy.Value, copy.ExpiresAtMs);
            else
                target.Store(copy.Key, copy.Type, copy.Members, copy.ExpiresAtMs, copy.Deadlines);
        }
        return true;
    }

    private sealed record Copy(IKeyspace Source, byte[] Key, KeyType Type)
    {
        public long ExpiresAtMs { get; set; }

        public byte[]? Value { get; set; }

        public List<(byte[] Name, byte[] Value)>? Members { get; set; }

        public IReadOnlyList<(byte[] Field, long DeadlineMs)>? Deadlines { get; set; }
    }

    /// <summary>Copies keys until they exceed a limit.</summary>
    private sealed class Copies(ReplicaData data, long maxBytes) : IKeyVisitor
    {
        private IKeyspace? _source;
        private long _entries;
        private long _bytes;

        public List<Copy> All { get; } = [];

        public long Bytes => _bytes;

        private bool Fits => _entries <= MaxEntries && _bytes <= maxBytes;

        public bool TryAdd(IKeyspace source)
        {
            var (start, visitor) = (All.Count, this);
            _source = source;
            data.VisitKeys(source.Database, ref visitor);
            for (var i = start; i < All.Count && Fits; i++)
                Read(All[i]);
            return Fits;
        }

        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            if (Count(RecordsPerKey * SizeOf(key.Length, 0)))
                All.Add(new Copy(_source!, key.ToArray(), type));
        }

        private static long SizeOf(int nameBytes, int valueBytes) =>
            EntryRecord.MaxSize(nameBytes + NameOverheadBytes, valueBytes);

        private bool Count(long bytes)
        {
            (_entries, _bytes) = (_entries + 1, _bytes + bytes);
            return Fits;
        }

        private void ReadString(Copy copy, in StoredString value)
        {
            if (copy.Source.CopiesPlain(copy.Key, value))
            {
                _bytes += value.Length;
                copy.Value = Fits ? value.Value.ToArray() : null;
                return;
            }
            for (var number = value.NextChunk(0); number != int.MaxValue; number = value.NextChunk(number + 1))
            {
                if (!Count(SizeOf(copy.Key.Length + Chunks.NameBytes, Chunks.Bytes)))
                    return;
            }
            copy.Members = value.CopyChunks();
        }

        private void Read(Copy copy)
        {
            copy.Source.TryGetExpiry(copy.Key, out var expiresAtMs);
            copy.ExpiresAtMs = expiresAtMs;
            if (copy.Source.TryGet(copy.Key, out var value, out _))
            {
                ReadString(copy, value);
                return;
            }
            copy.Members = [];
            foreach (var member in copy.Source.Collections(copy.Type).Members(copy.Key))
            {
                if (!Count(SizeOf(copy.Key.Length + member.Name.Length, member.Value.Length)))
                    return;
                copy.Members.Add((member.Name.ToArray(), member.Value.ToArray()));
            }
            copy.Deadlines = copy.Source.Collections(copy.Type).Deadlines(copy.Key);
            foreach (var (field, _) in copy.Deadlines)
                Count(SizeOf(copy.Key.Length + field.Length, 0));
        }
    }
}
