using KvStore.Commands.Execution;
using KvStore.Commands.Families.Keys;
using KvStore.Commands.Patterns;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Hashes;

/// <summary>The commands that go over all fields of a hash.</summary>
internal static class HashWalkCommands
{
    // A call passes over all fields to find those that are its turn. So it takes at least so many, and of a large hash
    // so great a part that a whole walk costs a bounded number of passes.
    private const int FieldsPerCall = 512;
    private const int CallsPerWalk = 32;

    private const ulong ScanSeed = 0x5ca1ab1e;

    // Clients keep a cursor in a signed number, some in a floating point one, which is exact up to 53 bits.
    private const int TurnBits = 48;

    /// <summary>Which parts of the fields a reply has.</summary>
    [Flags]
    private enum Parts
    {
        Fields = 1,
        Values = 2,
    }

    public static void GetAll(ref CommandContext context) => Write(ref context, Parts.Fields | Parts.Values);

    public static void Keys(ref CommandContext context) => Write(ref context, Parts.Fields);

    public static void Values(ref CommandContext context) => Write(ref context, Parts.Values);

    public static void RandomField(ref CommandContext context)
    {
        if (context.Count == 2)
        {
            var fields = context.Keyspace.Hashes.Count(context[1]);
            if (fields == 0)
                context.Reply.Null();
            else
                context.Reply.Bulk(Copy(ref context, [Draw(ref context, fields)], withValues: false)[0].Field);
            return;
        }
        var withValues = context.Count == 4 && context.Is(3, "WITHVALUES"u8);
        if (!context.TryInteger(2, out var wanted))
            return;
        if (context.Count > 4 || (context.Count == 4 && !withValues))
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        const long greatest = long.MaxValue / 2;
        if (wanted == long.MinValue)
        {
            context.Reply.Error(
                "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"u8);
            return;
        }
        if (withValues && wanted is < -greatest or > greatest)
        {
            context.Reply.Error("ERR value is out of range"u8);
            return;
        }
        WriteRandom(ref context, wanted, withValues);
    }

    /// <summary>
    /// HSCAN. A field has its turn by the hash of its name, and a cursor is the boundary up to which they had it: so
    /// one that is there throughout is shown, whatever comes and goes meanwhile.
    /// </summary>
    public static void Scan(ref CommandContext context)
    {
        if (!ScanCursor.TryRead(ref context, 2, out var cursor)
            || !ScanOptions.TryRead(ref context, 3, hasType: false, out var options))
            return;
        var fields = context.Keyspace.Hashes.Count(context[1]);
        var perCall = Math.Max(options.Count, Math.Max(FieldsPerCall, fields / CallsPerWalk));
        const ulong turns = 1UL << TurnBits;
        var end = cursor >= turns ? turns : cursor + (turns / (ulong)(((fields - 1) / perCall) + 1)) + 1;
        var page = new PageWriter(context.Reply, options.Pattern, cursor, end);
        int mark;
        do
        {
            mark = context.Reply.BeginDeferred();
            context.Keyspace.Hashes.Visit(context[1], ref page);
        }
        while (page.Restart());
        context.Reply.EndDeferredScan(mark, end < turns ? end : 0, page.Count);
    }

    private static void Write(ref CommandContext context, Parts parts)
    {
        var writer = new PartWriter(context.Reply, parts);
        var count = context.Keyspace.Hashes.Count(context[1]);
        do
        {
            if (parts == (Parts.Fields | Parts.Values))
                context.Reply.Map(count);
            else
                context.Reply.Array(count);
            context.Keyspace.Hashes.Visit(context[1], ref writer);
        }
        while (writer.Restart());
    }

    private static void WriteRandom(ref CommandContext context, long wanted, bool withValues)
    {
        var fields = context.Keyspace.Hashes.Count(context[1]);
        var count = fields == 0 ? 0 : wanted < 0 ? -wanted : Math.Min(wanted, fields);
        // In RESP3 a field and its value are a pair.
        var isNested = withValues && context.Reply.Format == ReplyFormat.Resp3;
        // Even empty strings take room. The count alone may be beyond any arithmetic.
        context.Reply.ThrowIfTooLong(
            Math.Min(count, int.MaxValue) * (withValues ? 2 : 1) * ReplyMeter.SizeOf(context.Reply, 0));
        var isWhole = count >= fields;
        int[] positions = isWhole ? [.. Enumerable.Range(0, fields)]
            : wanted < 0 ? DrawEach(ref context, (int)count, fields)
            : DrawDistinct(ref context, (int)count, fields);
        var copies = Copy(ref context, positions, withValues);
        var meter = default(ReplyMeter);
        do
        {
            context.Reply.Array((int)(withValues && !isNested ? 2 * count : count));
            for (var i = 0; i < count; i++)
            {
                var (field, value) = copies[isWhole && wanted < 0 ? Draw(ref context, fields) : i];
                if (!meter.Add(context.Reply, SizeOf(context.Reply, field, value, withValues)))
                    continue;
                if (isNested)
                    context.Reply.Array(2);
                context.Reply.Bulk(field);
                if (withValues)
                    context.Reply.Bulk(value);
            }
        }
        while (meter.Restart(context.Reply));
    }

    private static long SizeOf(ReplyWriter reply, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, bool withValue) =>
        ReplyMeter.SizeOf(reply, field.Length) + (withValue ? ReplyMeter.SizeOf(reply, value.Length) : 0);

    private static int Draw(ref CommandContext context, int count) =>
        (int)(context.Keyspace.NextRandom() % (ulong)count);

    private static int[] DrawEach(ref CommandContext context, int count, int fields)
    {
        var drawn = new int[count];
        foreach (ref var position in drawn.AsSpan())
            position = Draw(ref context, fields);
        return drawn;
    }

    // Floyd's sampling: every set of positions is as likely as any other.
    private static int[] DrawDistinct(ref CommandContext context, int count, int fields)
    {
        var drawn = new HashSet<int>(count);
        for (var last = fields - count; last < fields; last++)
        {
            if (!drawn.Add(Draw(ref context, last + 1)))
                drawn.Add(last);
        }
        return [.. drawn];
    }

    // The fields at these positions, in their order. No others are copied: a hash may be large.
    private static (byte[] Field, byte[] Value)[] Copy(ref CommandContext context, int[] positions, bool withValues)
    {
        var places = Enumerable.Range(0, positions.Length).ToArray();
        Array.Sort(positions, places);
        var picker = new Picker(context.Reply, positions, places, withValues);
        do
            context.Keyspace.Hashes.Visit(context[1], ref picker);
        while (picker.Restart());
        return picker.Picked;
    }

    /// <summary>Copies the fields at some positions.</summary>
    /// <param name="reply">The reply that they must fit into.</param>
    /// <param name="positions">Where they are in the walk, in ascending order.</param>
    /// <param name="places">Where each of them goes.</param>
    /// <param name="withValues">False to leave the values empty.</param>
    private struct Picker(ReplyWriter reply, int[] positions, int[] places, bool withValues) : IEntryVisitor
    {
        private ReplyMeter _meter;
        private int _position;
        private int _next;

        public (byte[] Field, byte[] Value)[] Picked { get; } = new (byte[], byte[])[positions.Length];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            for (; _next < positions.Length && positions[_next] == _position; _next++)
            {
                if (_meter.Add(reply, SizeOf(reply, key, entry.Value, withValues)))
                    Picked[places[_next]] = (key.ToArray(), withValues ? entry.Value.ToArray() : []);
            }
            _position++;
        }

        public bool Restart()
        {
            (_position, _next) = (0, 0);
            return _meter.Restart(reply);
        }
    }

    private struct PartWriter(ReplyWriter reply, Parts parts) : IEntryVisitor
    {
        private ReplyMeter _meter;

        public bool Restart() => _meter.Restart(reply);

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (parts.HasFlag(Parts.Fields))
                _meter.Bulk(reply, key);
            if (parts.HasFlag(Parts.Values))
                _meter.Bulk(reply, entry.Value);
        }
    }

    private ref struct PageWriter(ReplyWriter reply, ReadOnlySpan<byte> pattern, ulong from, ulong to) : IEntryVisitor
    {
        private readonly ReadOnlySpan<byte> _pattern = pattern;
        private ReplyMeter _meter;

        public int Count { get; private set; }

        public bool Restart()
        {
            if (!_meter.Restart(reply))
                return false;
            Count = 0;
            return true;
        }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            var turn = ByteHash.Of(key, ScanSeed) >> (64 - TurnBits);
            if (turn < from || turn >= to || !GlobPattern.IsMatch(_pattern, key))
                return;
            _meter.Bulk(reply, key);
            _meter.Bulk(reply, entry.Value);
            Count += 2;
        }
    }
}
