using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Families.Strings;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.Commands.Families.Bits;

/// <summary>
/// <c>BITOP AND | OR | XOR | NOT destkey key [key …]</c>. The result is as long as the longest value; the others are
/// taken for followed by zeros.
/// </summary>
internal static class BitOperationCommand
{
    private const int FirstSource = 3;

    /// <summary>A result that is too long for one entry is computed in windows of this size.</summary>
    private const int WindowBytes = 256 * Chunks.Bytes;

    private enum Operation
    {
        And,
        Or,
        Xor,
        Not,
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
        if (length <= context.Keyspace.LongestPlainBytes)
        {
            using var result = new ValueCopy([], length);
            Compute(in context, operation, 0, result.Bytes);
            context.Keyspace.Set(context[2], result.Bytes);
        }
        else if (context.Replica.Administration.Settings.MemoryLimitBytes is > 0 and var limit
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

    private static List<(byte[] Name, byte[] Value)> ComputeChunks(
        ref readonly CommandContext context, Operation operation, int length)
    {
        List<(byte[] Name, byte[] Value)> chunks = [];
        using var window = new ValueCopy([], WindowBytes);
        for (var offset = 0; offset < length; offset += Chunks.Bytes)
        {
            if (offset % WindowBytes == 0)
                Compute(in context, operation, offset, window.Bytes);
            chunks.AddChunk(window.Bytes[(offset % WindowBytes)..], offset / Chunks.Bytes, length);
        }
        return chunks;
    }

    private static void Compute(ref readonly CommandContext context, Operation operation, int offset, Span<byte> result)
    {
        context.Keyspace.TryGet(context[FirstSource], out var value);
        value.CopyTo(offset, result);
        if (operation == Operation.Not)
            Invert(result);
        for (var i = FirstSource + 1; i < context.Count; i++)
        {
            context.Keyspace.TryGet(context[i], out value);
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
    }

    private static bool TryOperation(ref CommandContext context, out Operation operation)
    {
        operation = context.Is(1, "OR"u8) ? Operation.Or
            : context.Is(1, "XOR"u8) ? Operation.Xor
            : context.Is(1, "NOT"u8) ? Operation.Not
            : Operation.And;
        if (operation == Operation.And && !context.Is(1, "AND"u8))
            context.Reply.Error(Errors.Syntax);
        else if (operation == Operation.Not && context.Count != FirstSource + 1)
            context.Reply.Error("ERR BITOP NOT must be called with a single source key."u8);
        else
            return true;
        return false;
    }

    private static void Combine(Span<byte> result, ReadOnlySpan<byte> value, Operation operation)
    {
        var mine = MemoryMarshal.Cast<byte, Vector<byte>>(result[..value.Length]);
        var theirs = MemoryMarshal.Cast<byte, Vector<byte>>(value);
        for (var i = 0; i < mine.Length; i++)
        {
            mine[i] = operation switch
            {
                Operation.And => mine[i] & theirs[i],
                Operation.Or => mine[i] | theirs[i],
                _ => mine[i] ^ theirs[i],
            };
        }
        for (var i = mine.Length * Vector<byte>.Count; i < value.Length; i++)
        {
            result[i] = operation switch
            {
                Operation.And => (byte)(result[i] & value[i]),
                Operation.Or => (byte)(result[i] | value[i]),
                _ => (byte)(result[i] ^ value[i]),
            };
        }
    }

    private static void Invert(Span<byte> result)
    {
        foreach (ref var value in result)
            value = (byte)~value;
    }
}
