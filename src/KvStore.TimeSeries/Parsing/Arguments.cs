using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Parsing;

/// <summary>Reads arguments as RedisTimeSeries does, which looks for each option anywhere.</summary>
internal static class Arguments
{
    public const string Prefix = "ERR TSDB: ";
    public const string WrongType = "ERR WRONGTYPE Operation against a key holding the wrong kind of value";

    /// <summary>The index of a word from an index on; -1 if it is not there.</summary>
    public static int Find(this ref readonly CommandContext context, ReadOnlySpan<byte> word, int from)
    {
        for (var i = from; i < context.Count; i++)
        {
            if (context.Is(i, word))
                return i;
        }
        return -1;
    }

    public static string Whole(this ref readonly CommandContext context, int index) =>
        Encoding.Latin1.GetString(context[index]);

    public static long? Integer(this ref readonly CommandContext context, int index) =>
        index < context.Count && AsciiInteger.TryParse(context[index], out var number) ? number : null;

    public static long? Timestamp(this ref readonly CommandContext context, int index) =>
        context.Integer(index) is >= 0 and var time ? time : null;

    /// <summary>The time of a sample: an integer, or a star for now.</summary>
    public static long? TimeOfSample(this ref readonly CommandContext context, int index) =>
        context[index] is [(byte)'*'] ? context.Keyspace.NowMs : context.Integer(index);

    public static double? Number(this ref readonly CommandContext context, int index) =>
        index < context.Count && DoubleText.TryParse(context[index], out var number) ? number : null;

    /// <summary>The value of a sample: a number as in JSON, or NaN.</summary>
    public static double? Value(this ref readonly CommandContext context, int index)
    {
        var text = context[index];
        var digits = text is [(byte)'-', .. var rest] ? rest : text;
        if (digits is [>= (byte)'0' and <= (byte)'9', ..] && digits[^1] != '.' && !digits.ContainsAny("xX"u8))
            return context.Number(index);
        return Ascii.EqualsIgnoreCase(text is [(byte)'+', ..] ? text[1..] : digits, "nan"u8) ? double.NaN : null;
    }

    /// <summary>Replies with an error if there is one, and says whether it did.</summary>
    public static bool Fails(this ref readonly CommandContext context, string? error)
    {
        if (error is not null)
            context.Reply.Error(error);
        return error is not null;
    }

    /// <summary>The series under a key. If there is none, it replies with the error and returns null.</summary>
    public static Series? Open(this ref readonly CommandContext context, int index)
    {
        if (ModuleMembers.KindOf(context.Keyspace, context[index]) == SeriesMembers.Kind)
            return new(context.Keyspace, context[index].ToArray());
        context.Reply.Error(
            context.Keyspace.TypeOf(context[index]) == KeyType.None ? Prefix + "the key does not exist" : WrongType);
        return null;
    }
}
