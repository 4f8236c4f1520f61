using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Serving.Families.Transfers;

/// <summary>The value in a <see cref="DumpPayload"/>: a string, or a collection that its type has read.</summary>
internal readonly ref struct DumpedValue
{
    /// <summary>Reads a payload whose checksum is right.</summary>
    /// <param name="payload">The whole payload.</param>
    /// <param name="types">The collections that can be restored.</param>
    /// <param name="budget">Afterwards it tells whether a limit made the value invalid.</param>
    public DumpedValue(ReadOnlySpan<byte> payload, CollectionTypes types, DumpBudget budget)
    {
        var input = new ByteCursor(payload[..^DumpPayload.FooterBytes]);
        var format = new DumpFormat(input.Byte(), DumpPayload.VersionOf(payload));
        if (format.Type == DumpPayload.StringType)
        {
            Type = KeyType.String;
            Text = RdbText.Read(ref input, budget);
        }
        else if (types.ReadDump(format, ref input, budget) is var (type, members))
        {
            (Type, (Members, Unsupported), Deadlines) = (type, members, members.Deadlines);
        }
        if (Type == KeyType.None)
            Unsupported = Describe(format.Type);
        var fits = Members.TrueForAll(member => budget.Allows((ulong)member.Name.Length + (ulong)member.Value.Length));
        IsValid = !input.HasFailed && input.Remaining == 0 && fits && !budget.IsTooLong && !budget.IsExceeded
            && Unsupported is null && (Type == KeyType.String || (Members.Count > 0 && AreDistinct()));
    }

    /// <summary>Its type; <see cref="KeyType.None"/> for one that this store does not have.</summary>
    public KeyType Type { get; }

    /// <summary>The string; empty for a collection.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>The members of a collection; empty for a string.</summary>
    public List<(byte[] Name, byte[] Value)> Members { get; } = [];

    /// <inheritdoc cref="DumpedMembers.Deadlines"/>
    public List<(byte[] Field, long DeadlineMs)>? Deadlines { get; }

    /// <summary>Whether it can be stored.</summary>
    public bool IsValid { get; }

    /// <summary>Why it cannot be stored here although Redis or Valkey can store it; otherwise null.</summary>
    public string? Unsupported { get; }

    private static string Describe(byte type) => type is 6 or 7
        ? "the value is of a module's type, which is not supported"
        : $"the value is of RDB type {type}, which is not supported";

    // A repeated member would lose one of its values. The elements of a list are named by their index.
    private bool AreDistinct()
    {
        if (Type == KeyType.List)
            return true;
        var names = new HashSet<byte[]>(Members.Count, BytesComparer.Instance);
        return Members.TrueForAll(member => names.Add(member.Name));
    }
}
