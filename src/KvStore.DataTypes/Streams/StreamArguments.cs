using KvStore.Commands.Execution;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>Reads the arguments of stream commands. A method that returns false has replied with the error.</summary>
internal static class StreamArguments
{
    public static ReadOnlySpan<byte> InvalidId => "ERR Invalid stream ID specified as stream command argument"u8;

    public static bool TryId(this ref CommandContext context, int index, out StreamId id) =>
        StreamId.TryParse(context[index], 0, out id) || context.Refuse(InvalidId);

    /// <summary>Checks that the arguments from <paramref name="first"/> up to <paramref name="end"/> are ids.</summary>
    public static bool AreIds(this ref CommandContext context, int first, int end)
    {
        for (var i = first; i < end; i++)
        {
            if (!context.TryId(i, out _))
                return false;
        }
        return true;
    }

    /// <summary>An argument that is known to be an id.</summary>
    public static StreamId Id(this ref CommandContext context, int index) =>
        StreamId.TryParse(context[index], 0, out var id) ? id : StreamId.Zero;

    /// <summary>Reads an id, <c>-</c> or <c>+</c>.</summary>
    public static bool TryBound(this ref CommandContext context, int index, ulong defaultSequence, out StreamId id)
    {
        id = context[index] is [(byte)'+'] ? StreamId.Max : StreamId.Zero;
        return context[index] is [(byte)'-' or (byte)'+']
            || StreamId.TryParse(context[index], defaultSequence, out id)
            || context.Refuse(InvalidId);
    }

    /// <summary>Reads the lowest id of a range. <c>(</c> before an id excludes it.</summary>
    public static bool TryStart(this ref CommandContext context, int index, out StreamId id)
    {
        if (context[index] is not [(byte)'(', ..])
            return context.TryBound(index, 0, out id);
        if (!StreamId.TryParse(context[index][1..], 0, out id))
            return context.Refuse(InvalidId);
        id = id.Next;
        return id != StreamId.Zero || context.Refuse("ERR invalid start ID for the interval"u8);
    }

    /// <summary>Reads the highest id of a range. <c>(</c> before an id excludes it.</summary>
    public static bool TryEnd(this ref CommandContext context, int index, out StreamId id)
    {
        if (context[index] is not [(byte)'(', ..])
            return context.TryBound(index, ulong.MaxValue, out id);
        if (!StreamId.TryParse(context[index][1..], ulong.MaxValue, out id))
            return context.Refuse(InvalidId);
        id = id.Previous;
        return id != StreamId.Max || context.Refuse("ERR invalid end ID for the interval"u8);
    }

    /// <summary>Reads an integer that has an error of its own.</summary>
    public static bool TryInteger(
        this ref CommandContext context, int index, ReadOnlySpan<byte> error, out long value) =>
        AsciiInteger.TryParse(context[index], out value) || context.Refuse(error);

    /// <summary>Whether an argument is this word, and a value follows it.</summary>
    public static bool IsOption(this ref CommandContext context, int index, ReadOnlySpan<byte> word) =>
        index + 1 < context.Count && context.Is(index, word);

    /// <summary>Checks that a member, with its name and value, fits into one message between nodes.</summary>
    public static bool Fits(this ref CommandContext context, string what, long bytes)
    {
        var limit = context.Limits.MaxValueBytes;
        if (bytes > limit)
            context.ExceedLimit($"ERR {what} of {bytes} bytes exceeds kv.limits.value ({limit} bytes)");
        return bytes <= limit;
    }

    /// <summary>Checks that the members of a group and one of its consumers fit.</summary>
    public static bool NamesFit(
        this ref CommandContext context, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer)
    {
        if (Math.Max(group.Length, consumer.Length) <= StreamNames.MaxNameBytes)
            return context.Fits("consumer group record", StreamNames.MaxGroupOverhead + group.Length + consumer.Length);
        context.ExceedLimit($"ERR the name of a group or consumer exceeds {StreamNames.MaxNameBytes} bytes");
        return false;
    }
}
