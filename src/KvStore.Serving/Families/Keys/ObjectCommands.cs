using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Keys;

/// <summary>
/// OBJECT and MEMORY USAGE: what is known of a key beside its value. Encodings and references are those that Redis
/// would have; this store keeps bytes.
/// </summary>
internal static class ObjectCommands
{
    // Redis keeps strings up to here beside their header.
    private const int MaxEmbeddedBytes = 44;

    // Redis shares the integers below this one between all keys that have them.
    private const int SharedIntegers = 10_000;

    private const string NoFrequency = "ERR An LFU maxmemory policy is not selected, access frequency not tracked. ";

    private const string SwitchingNote =
        "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";

    public static void Encoding(ref CommandContext context)
    {
        if (context.Keyspace.TryGet(context[2], out var entry, out var type))
            context.Reply.Bulk(EncodingOf(entry.Head(MaxEmbeddedBytes + 1)));
        else if (type == KeyType.None)
            context.Reply.Null();
        else
            context.Reply.Bulk(EncodingOf(in context, type));
    }

    public static void References(ref CommandContext context)
    {
        var isString = context.Keyspace.TryGet(context[2], out var entry, out var type);
        if (type == KeyType.None)
            context.Reply.Null();
        else if (isString && AsciiInteger.TryParse(entry.Head(MaxEmbeddedBytes), out var number)
            && number is >= 0 and < SharedIntegers)
            context.Reply.Integer(int.MaxValue);
        else
            context.Reply.Integer(1);
    }

    public static void IdleTime(ref CommandContext context)
    {
        if (!context.Keyspace.TryMeasure(context[2], out var usage))
            context.Reply.Null();
        else if (context.Replica.Data.CountsFrequency)
            context.Reply.Error("ERR An LFU maxmemory policy is selected, idle time not tracked. " + SwitchingNote);
        else
            context.Reply.Integer(usage.IdleMs / 1000);
    }

    public static void Frequency(ref CommandContext context)
    {
        if (!context.Keyspace.TryMeasure(context[2], out var usage))
            context.Reply.Null();
        else if (context.Replica.Data.CountsFrequency)
            context.Reply.Integer(usage.Frequency);
        else
            context.Reply.Error(NoFrequency + SwitchingNote);
    }

    /// <summary><c>MEMORY USAGE key [SAMPLES count]</c>: bytes as this store spends them, without sampling.</summary>
    public static void MemoryUsage(ref CommandContext context)
    {
        var samples = 0L;
        for (var i = 3; i < context.Count; i += 2)
        {
            var isSamples = context.Is(i, "SAMPLES"u8) && i + 1 < context.Count;
            if (isSamples && !context.TryInteger(i + 1, out samples))
                return;
            if (!isSamples || samples < 0)
            {
                context.Reply.Error(Errors.Syntax);
                return;
            }
        }
        if (context.Keyspace.TryMeasure(context[2], out var usage))
            context.Reply.Integer(usage.Bytes);
        else
            context.Reply.Null();
    }

    private static ReadOnlySpan<byte> EncodingOf(ref readonly CommandContext context, KeyType type)
    {
        var collections = context.Keyspace.Collections(type);
        var encoding = context.Table.Types.OfKey(context.Keyspace, context[2], type)
            .EncodingOf(collections.Members(context[2]), context.Encodings);
        return type == KeyType.Hash && encoding.SequenceEqual("listpack"u8)
            && collections.Deadlines(context[2]).Count > 0
                ? "listpackex"u8
                : encoding;
    }

    private static ReadOnlySpan<byte> EncodingOf(ReadOnlySpan<byte> value) =>
        AsciiInteger.TryParse(value, out _) ? "int"u8
        : value.Length <= MaxEmbeddedBytes ? "embstr"u8
        : "raw"u8;
}
