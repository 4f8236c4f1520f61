using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.DataTypes.Strings;

namespace KvStore.DataTypes.HyperLogLogs;

/// <summary>PFADD, PFCOUNT, PFMERGE and PFDEBUG, on strings that are a <see cref="Sketch"/>.</summary>
internal static class HyperLogLogCommands
{
    public static void Add(ref CommandContext context)
    {
        var exists = context.Keyspace.TryGet(context[1], out var entry);
        if (DenseSketch.IsValid(entry))
        {
            AddToDense(ref context, entry);
            return;
        }
        var value = entry.Head(Sketch.MaxBytes);
        if (context.Count != 3 || !new Sketch(value).IsValid
            || !TryAddOneToSparse(ref context, value, entry.ExpiresAtMs))
            AddToRegisters(ref context, value, exists);
    }

    public static void Count(ref CommandContext context)
    {
        if (context.Count == 2 && context.Keyspace.TryGet(context[1], out var entry)
            && new Sketch(entry.Head(Sketch.MaxBytes)) is { IsValid: true, CachedCount: >= 0 and var cached })
        {
            context.Reply.Integer(cached);
            return;
        }
        Span<byte> registers = stackalloc byte[Registers.Count];
        if (TryMergeKeys(ref context, registers, out _))
            context.Reply.Integer(Registers.Estimate(registers));
    }

    public static void Merge(ref CommandContext context)
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        if (TryMergeKeys(ref context, registers, out var isDense)
            && TryStore(ref context, context[1], registers, isDense))
            context.Reply.Ok();
    }

    public static void Debug(ref CommandContext context)
    {
        if (!context.Keyspace.TryGet(context[2], out var entry))
        {
            context.Reply.Error("ERR The specified key does not exist"u8);
            return;
        }
        var sketch = new Sketch(entry.Head(Sketch.MaxBytes));
        Span<byte> registers = stackalloc byte[Registers.Count];
        if (!TryMerge(ref context, sketch, registers))
            return;
        var isDense = sketch.IsDense;
        if (context.Is(1, "ENCODING"u8))
        {
            context.Reply.Simple(isDense ? "dense"u8 : "sparse"u8);
        }
        else if (context.Is(1, "GETREG"u8))
        {
            context.Reply.Array(Registers.Count);
            foreach (var rank in registers)
                context.Reply.Integer(rank);
        }
        else if (!context.Is(1, "TODENSE"u8))
        {
            context.Reply.Error($"ERR Unknown PFDEBUG subcommand '{context.Text(1)}'");
        }
        else if (isDense || TryStore(ref context, context[2], registers, isDense: true))
        {
            context.Reply.Integer(isDense ? 0 : 1);
        }
    }

    private static void AddToRegisters(ref CommandContext context, scoped ReadOnlySpan<byte> value, bool exists)
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        if (exists && !TryMerge(ref context, new(value), registers))
            return;
        var isChanged = !exists;
        for (var i = 2; i < context.Count; i++)
        {
            var (index, rank) = Registers.Locate(context[i]);
            isChanged |= rank > registers[index];
            registers[index] = Math.Max(registers[index], rank);
        }
        if (!isChanged || TryStore(ref context, context[1], registers, isDense: false))
            context.Reply.Integer(isChanged ? 1 : 0);
    }

    // Most additions to a dense sketch change nothing, so it is edited only once one does.
    private static void AddToDense(ref CommandContext context, scoped in StoredString value)
    {
        var next = 2;
        while (next < context.Count && !DenseSketch.IsRaised(value, Registers.Locate(context[next])))
            next++;
        if (next == context.Count)
        {
            context.Reply.Integer(0);
            return;
        }
        using var edit = new StringEdit(context.Keyspace, context[1], value, value.Length);
        for (; next < context.Count; next++)
            DenseSketch.Raise(edit, Registers.Locate(context[next]));
        DenseSketch.Commit(edit);
        context.Reply.Integer(1);
    }

    // False if it needs the general way: the sketch is corrupt, or may become dense.
    private static bool TryAddOneToSparse(ref CommandContext context, scoped ReadOnlySpan<byte> value, long expiresAtMs)
    {
        var maxBytes = Math.Min(context.Encodings.SparseHyperLogLogBytes, context.Limits.MaxValueBytes);
        if (value.Length > Math.Min(maxBytes, Sketch.DenseBytes) - Sketch.MaxGrowthBytes)
            return false;
        using var copy = new ValueCopy([], value.Length + Sketch.MaxGrowthBytes);
        if (!new Sketch(value).TryRaiseSparse(Registers.Locate(context[2]), copy.Bytes, out var length))
            return false;
        if (length > 0)
            context.Keyspace.Set(context[1], copy.Bytes[..length], expiresAtMs);
        context.Reply.Integer(length > 0 ? 1 : 0);
        return true;
    }

    private static bool TryMergeKeys(ref CommandContext context, scoped Span<byte> registers, out bool anyIsDense)
    {
        anyIsDense = false;
        var repeats = new RepeatedKeys(first: 1);
        for (var i = 1; i < context.Count; i++)
        {
            if (repeats.IsRepeat(in context, i) || !context.Keyspace.TryGet(context[i], out var entry))
                continue;
            var sketch = new Sketch(entry.Head(Sketch.MaxBytes));
            if (!TryMerge(ref context, sketch, registers))
                return false;
            anyIsDense |= sketch.IsDense;
        }
        return true;
    }

    private static bool TryMerge(ref CommandContext context, scoped Sketch sketch, scoped Span<byte> registers)
    {
        if (!sketch.IsValid)
            context.Reply.Error("WRONGTYPE Key is not a valid HyperLogLog string value."u8);
        else if (!sketch.TryMergeInto(registers))
            context.Reply.Error("INVALIDOBJ Corrupted HLL object detected"u8);
        else
            return true;
        return false;
    }

    private static bool TryStore(
        ref CommandContext context, scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> registers, bool isDense)
    {
        var maxSparseBytes = isDense ? 0 : context.Encodings.SparseHyperLogLogBytes;
        var value = Sketch.Encode(registers, maxSparseBytes, stackalloc byte[Sketch.DenseBytes]);
        if (value.Length > context.Limits.MaxValueBytes)
        {
            context.ExceedLimit(Errors.StringTooLong);
            return false;
        }
        context.Keyspace.Set(key, value, context.Keyspace.TryGetExpiry(key, out var expiresAtMs) ? expiresAtMs : 0);
        return true;
    }
}
