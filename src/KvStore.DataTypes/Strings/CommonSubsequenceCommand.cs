using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// <c>LCS key1 key2 [LEN | IDX [MINMATCHLEN length] [WITHMATCHLEN]]</c>: what two values have in common.
/// </summary>
internal static class CommonSubsequenceCommand
{
    // What Redis would need for a cell.
    private const int CellBytes = 4;

    public static void Find(ref CommandContext context)
    {
        var hasFirst = context.Keyspace.TryGet(context[1], out var first, out var firstType);
        var hasSecond = context.Keyspace.TryGet(context[2], out var second, out var secondType);
        if ((!hasFirst && firstType != KeyType.None) || (!hasSecond && secondType != KeyType.None))
        {
            context.Reply.Error("ERR The specified keys must contain string values"u8);
            return;
        }
        if (!Options.TryRead(ref context, out var options))
            return;
        if ((first.Length + 1L) * (second.Length + 1L) * CellBytes > RequestLimits.MaxBulkBytes)
        {
            context.Reply.Error("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"u8);
            return;
        }
        // Beside an empty string, the limit above allows a very long one.
        if (first.Length == 0 || second.Length == 0)
            first = second = default;
        // Chunks are joined.
        var tableBytes = CommonSubsequence.SizeOf(first.Length, second.Length, keepRows: !options.Length);
        context.Keyspace.Account.Charge(tableBytes + first.Length + second.Length);
        var a = first.Value;
        var common = new CommonSubsequence(a, second.Value, keepRows: !options.Length);
        if (options.Length)
            context.Reply.Integer(common.Length);
        else if (options.Indices)
            WriteIndices(context.Reply, common, options);
        else
            WriteText(context.Reply, a, common);
    }

    private static void WriteText(ReplyWriter reply, ReadOnlySpan<byte> a, CommonSubsequence common)
    {
        var text = new byte[common.Length];
        var end = text.Length;
        foreach (var run in common.Matches())
        {
            end -= run.Length;
            a.Slice(run.InA, run.Length).CopyTo(text.AsSpan(end));
        }
        reply.Bulk(text);
    }

    private static void WriteIndices(ReplyWriter reply, CommonSubsequence common, Options options)
    {
        var runs = common.Matches();
        runs.RemoveAll(run => run.Length < options.MinLength);
        reply.Map(2);
        reply.Bulk("matches"u8);
        reply.Array(runs.Count);
        foreach (var run in runs)
        {
            reply.Array(options.WithLength ? 3 : 2);
            reply.Array(2);
            reply.Integer(run.InA);
            reply.Integer(run.InA + run.Length - 1);
            reply.Array(2);
            reply.Integer(run.InB);
            reply.Integer(run.InB + run.Length - 1);
            if (options.WithLength)
                reply.Integer(run.Length);
        }
        reply.Bulk("len"u8);
        reply.Integer(common.Length);
    }

    private struct Options
    {
        public bool Length;
        public bool Indices;
        public bool WithLength;
        public long MinLength;

        public static bool TryRead(ref CommandContext context, out Options options)
        {
            options = default;
            for (var i = 3; i < context.Count; i++)
            {
                if (context.Is(i, "IDX"u8))
                {
                    options.Indices = true;
                }
                else if (context.Is(i, "LEN"u8))
                {
                    options.Length = true;
                }
                else if (context.Is(i, "WITHMATCHLEN"u8))
                {
                    options.WithLength = true;
                }
                else if (context.Is(i, "MINMATCHLEN"u8) && i + 1 < context.Count)
                {
                    if (!context.TryInteger(++i, out options.MinLength))
                        return false;
                }
                else
                {
                    context.Reply.Error(Errors.Syntax);
                    return false;
                }
            }
            if (!options.Length || !options.Indices)
                return true;
            context.Reply.Error("ERR If you want both the length and indexes, please just use IDX."u8);
            return false;
        }
    }
}
