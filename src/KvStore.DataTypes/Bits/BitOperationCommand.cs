using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.DataTypes.Strings;

namespace KvStore.DataTypes.Bits;

/// <summary>
/// <c>BITOP operation destkey key [key …]</c>. The result is as long as the longest value; the others are
/// taken for followed by zeros.
/// </summary>
internal static class BitOperationCommand
{
    private const int FirstSource = 3;

    /// <summary>A result that is too long for one entry is computed in windows of this size.</summary>
    private const int WindowBytes = 256 * Chunks.Bytes;

    // In the order of the operations.
    private static readonly string[] Names = ["AND", "OR", "XOR", "NOT", "DIFF", "DIFF1", "ANDOR", "ONE"];

    private enum Operation
    {
        And,
        Or,
        Xor,
        Not,

        /// <summary>The bits of the first source that no other has.</summary>
        Diff,

        /// <summary>The bits of the other sources that the first lacks.</summary>
        Diff1,

        /// <summary>The bits of the first source that some other has.</summary>
        AndOr,

        /// <summary>The bits that exactly one source has.</summary>
        One,
    }

    public static void Combine(ref CommandContext context)
    {
        if (!TryOperation(ref context, out var operation))
            return;
        // A value of the wrong type is found before anything is done.
        var length = 0;
        for (var i = FirstSource; i < context.Count; i++)
        {
            if (context.Keyspace.TryGet(context[i], out var entry))
                length = Math.Max(length, entry.Length);
        }
        if (length == 0)
        {
            context.Keyspace.Delete(context[2]);
            context.Reply.Integer(0);
            return;
        }
        CheckWork(in context, operation, length);
        if (length <= context.Keyspace.LongestPlainBytes)
        {
            context.Keyspace.Account.ChargeWrite(length);
            using var result = new ValueCopy([], length);
            Compute(in context, operation, 0, result.Bytes);
            context.Keyspace.Set(context[2], result.Bytes);
        }
        else if (context.Facts.MemoryLimitBytes is > 0 and var limit
            && context.Keyspace.MemoryBytes - limit > context.Keyspace.LongestPlainBytes)
        {
            // A transaction checks the limit only once, and each NOT may turn one chunk into 512 MiB.
            context.ExceedLimit(Errors.OutOfMemory);
            return;
        }
        else
        {
            var chunks = ComputeChunks(in context, operation, length);
            context.Keyspace.Store(context[2], KeyType.Chunks, chunks, expiresAtMs: 0);
        }
        context.Reply.Integer(length);
    }

    // Each source is looked up for each window. AND and ONE also go over the zeros after its end.
    private static void CheckWork(ref readonly CommandContext context, Operation operation, int length)
    {
        var (repeats, bytes, distinctBytes) = (new RepeatedKeys(FirstSource), 0L, 0L);
        for (var i = FirstSource; i < context.Count; i++)
        {
            context.Keyspace.TryGet(context[i], out var value);
            bytes += operation is Operation.And or Operation.One ? length : value.Length;
            distinctBytes += repeats.IsRepeat(in context, i) ? 0 : value.Length;
        }
        var lookups = (long)(context.Count - FirstSource) * (length / WindowBytes);
        WorkLimit.CheckPasses(lookups + (bytes / WorkLimit.BytesPerStep), distinctBytes / WorkLimit.BytesPerStep);
    }

    private static List<(byte[] Name, byte[] Value)> ComputeChunks(
        ref readonly CommandContext context, Operation operation, int length)
    {
        List<(byte[] Name, byte[] Value)> chunks = [];
        using var window = new ValueCopy([], WindowBytes);
        for (var offset = 0; offset < length; offset += Chunks.Bytes)
        {
            if (offset % WindowBytes == 0)
            {
                context.Keyspace.Account.ChargeWrite((long)chunks.Count * Chunks.Bytes);
                Compute(in context, operation, offset, window.Bytes);
            }
            chunks.AddChunk(window.Bytes[(offset % WindowBytes)..], offset / Chunks.Bytes, length);
        }
        return chunks;
    }

    private static void Compute(ref readonly CommandContext context, Operation operation, int offset, Span<byte> result)
    {
        if (operation == Operation.One)
        {
            ComputeOne(in context, offset, result);
            return;
        }
        var isAgainstUnion = operation > Operation.Not;
        var first = isAgainstUnion ? FirstSource + 1 : FirstSource;
        context.Keyspace.TryGet(context[first], out var value);
        value.CopyTo(offset, result);
        for (var i = first + 1; i < context.Count; i++)
            Combine(in context, i, offset, result, isAgainstUnion ? Operation.Or : operation);
        if (operation is Operation.Not or Operation.Diff)
            Invert(result);
        if (isAgainstUnion)
            Combine(in context, FirstSource, offset, result, operation == Operation.Diff1 ? operation : Operation.And);
    }

    private static void ComputeOne(ref readonly CommandContext context, int offset, Span<byte> seen)
    {
        using ValueCopy repeated = new([], seen.Length), again = new([], seen.Length);
        seen.Clear();
        for (var i = FirstSource; i < context.Count; i++)
        {
            seen.CopyTo(again.Bytes);
            Combine(in context, i, offset, again.Bytes, Operation.And);
            Combine(repeated.Bytes, again.Bytes, Operation.Or);
            Combine(in context, i, offset, seen, Operation.Or);
        }
        Combine(seen, repeated.Bytes, Operation.Xor);
    }

    private static bool TryOperation(ref CommandContext context, out Operation operation)
    {
        var name = context.Text(1).ToUpperInvariant();
        operation = (Operation)Array.IndexOf(Names, name);
        var hasOneSource = context.Count == FirstSource + 1;
        return operation switch
        {
            < Operation.And => context.Refuse(Errors.Syntax),
            Operation.Not => hasOneSource || context.Refuse("ERR BITOP NOT must be called with a single source key."u8),
            Operation.Diff or Operation.Diff1 or Operation.AndOr when hasOneSource =>
                context.Refuse($"ERR BITOP {name} must be called with at least two source keys."),
            _ => true,
        };
    }

    private static void Combine(
        ref readonly CommandContext context, int source, int offset, Span<byte> result, Operation operation)
    {
        context.Keyspace.TryGet(context[source], out var value);
        var done = 0;
        while (done < result.Length && offset + done < value.Length)
        {
            var run = value.RunAt(offset + done, result.Length - done);
            Combine(result[done..], run, operation);
            done += run.Length;
        }
        if (operation == Operation.And)
            result[done..].Clear();
    }

    private static void Combine(Span<byte> result, ReadOnlySpan<byte> value, Operation operation)
    {
        var mine = MemoryMarshal.Cast<byte, Vector<byte>>(result[..value.Length]);
        var theirs = MemoryMarshal.Cast<byte, Vector<byte>>(value);
        for (var i = 0; i < mine.Length; i++)
            mine[i] = Combine(mine[i], theirs[i], operation);
        for (var i = mine.Length * Vector<byte>.Count; i < value.Length; i++)
            result[i] = Combine(new Vector<byte>(result[i]), new Vector<byte>(value[i]), operation)[0];
    }

    private static Vector<byte> Combine(Vector<byte> mine, Vector<byte> theirs, Operation operation) => operation switch
    {
        Operation.And => mine & theirs,
        Operation.Or => mine | theirs,
        Operation.Diff1 => mine & ~theirs,
        _ => mine ^ theirs,
    };

    private static void Invert(Span<byte> result)
    {
        foreach (ref var value in result)
            value = (byte)~value;
    }
}
