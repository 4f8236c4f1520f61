using System.Buffers;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.DataTypes.Streams.Storage;

namespace KvStore.DataTypes.Streams;

/// <summary>XADD. Unless it trims, it writes one member.</summary>
internal static class AddCommand
{
    // Longer entries are encoded in a pooled buffer.
    private const int MaxStackBytes = 512;

    public static void Add(ref CommandContext context)
    {
        var request = default(Request);
        if (!request.TryRead(ref context))
            return;
        var stream = context.Keyspace.Collections(KeyType.Stream).Open(context[1]);
        var members = stream.Members();
        if (members.Count == 0 && request.NeedsStream)
        {
            context.Reply.Null();
            return;
        }
        var state = StreamState.Of(members);
        if (!request.TryChooseId(ref context, state.LastId, out var id)
            || !TryAppend(ref context, stream, id, unchecked(state.EntriesAdded + 1), request.FirstField))
            return;
        if (request.Trim.Trims && (request.Trim.Apply(ref context, id, out var inSlices) > 0 || inSlices is not null))
        {
            context.Notify(StreamType.Added, context[1]);
            if (inSlices is not null)
            {
                context.Begin(inSlices);
                return;
            }
            context.Notify(StreamType.Trimmed, context[1]);
        }
        id.WriteTo(context.Reply);
    }

    private static bool TryAppend(
        ref CommandContext context, scoped MemberWriter stream, StreamId id, long number, int firstField)
    {
        long size = StreamEntry.SizeOf(number);
        for (var i = firstField; i < context.Count; i++)
            size += StreamEntry.SizeOf(context[i]);
        if (!context.Fits("stream entry", StreamNames.EntrySize + size))
            return false;
        var rented = size > MaxStackBytes ? ArrayPool<byte>.Shared.Rent((int)size) : null;
        var value = rented is null ? stackalloc byte[(int)size] : rented.AsSpan(0, (int)size);
        var rest = value;
        StreamEntry.Append(ref rest, number);
        for (var i = firstField; i < context.Count; i++)
            StreamEntry.Append(ref rest, context[i]);
        Span<byte> name = stackalloc byte[StreamNames.EntrySize];
        StreamNames.WriteEntry(name, id, StreamNames.Pack(context.Keyspace.NextStamp()));
        stream.Add(name, value);
        if (rented is not null)
            ArrayPool<byte>.Shared.Return(rented);
        return true;
    }

    [StructLayout(LayoutKind.Auto)]
    private struct Request
    {
        private TrimOptions _trim;
        private StreamId _id;
        private bool _hasMs;
        private bool _hasSequence;

        public readonly TrimOptions Trim => _trim;

        public bool NeedsStream { get; private set; }

        public int FirstField { get; private set; }

        public bool TryRead(ref CommandContext context)
        {
            var index = 2;
            while (index < context.Count && context[index] is not [(byte)'*'])
            {
                if (!_trim.TryRead(ref context, ref index))
                    return false;
                if (index == context.Count || !context.Is(index, "NOMKSTREAM"u8))
                    break;
                NeedsStream = true;
                index++;
            }
            if (index < context.Count && !TryReadId(context[index]))
                return context.Refuse(StreamArguments.InvalidId);
            if (!_trim.Check(ref context, mustTrim: false))
                return false;
            FirstField = index + 1;
            if (context.Count - FirstField < 2 || (context.Count - FirstField) % 2 != 0)
            {
                context.Reply.Error(Errors.WrongArity(context.Spec));
                return false;
            }
            return !_hasSequence || _id != StreamId.Zero
                || context.Refuse("ERR The ID specified in XADD must be greater than 0-0"u8);
        }

        public readonly bool TryChooseId(ref CommandContext context, StreamId last, out StreamId id)
        {
            id = _hasMs ? _id : new StreamId((ulong)context.Keyspace.NowMs, 0);
            if (last == StreamId.Max)
                return context.Refuse("ERR The stream has exhausted the last possible ID, unable to add more items"u8);
            if (id > last)
                return true;
            id = last.Next;
            return !_hasMs || (!_hasSequence && id.Ms == _id.Ms && last.Ms == _id.Ms)
                || context.Refuse(
                    "ERR The ID specified in XADD is equal or smaller than the target stream top item"u8);
        }

        // One of *, ms-*, ms and ms-sequence.
        private bool TryReadId(ReadOnlySpan<byte> text)
        {
            _hasMs = text is not [(byte)'*'];
            _hasSequence = _hasMs && !text.EndsWith("-*"u8);
            return !_hasMs || (_hasSequence
                ? StreamId.TryParse(text, 0, out _id)
                : !text[..^2].Contains((byte)'-') && StreamId.TryParse(text[..^2], 0, out _id));
        }
    }
}
