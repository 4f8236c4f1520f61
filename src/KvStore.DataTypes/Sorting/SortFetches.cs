using System.Buffers;
using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Sorting;

/// <summary>Has a SORT wait for the cold values that its patterns name, while other clients run.</summary>
internal sealed class SortFetches(ColdReads reads, int database)
{
    private readonly ArrayBufferWriter<byte> _key = new();

    /// <summary>Returns null if this command cannot wait.</summary>
    public static SortFetches? For(ref readonly CommandContext context) =>
        ColdReads.For(in context) is { } reads ? new(reads, context.Keyspace.Database) : null;

    /// <summary>True if the command is suspended until the weights of all elements are read.</summary>
    public bool AwaitsWeights(ref CommandContext context, KeyType type, SortPattern by)
    {
        if (type == KeyType.None || !by.NamesKeys)
            return false;
        foreach (var member in context.Keyspace.Collections(type).Members(context[1]))
            Fetch(by, type == KeyType.List ? member.Value : member.Name);
        return reads.TryAwait(ref context);
    }

    /// <summary>True if the command is suspended until the values of the selected elements are read.</summary>
    public bool AwaitsValues(ref CommandContext context, List<byte[]> elements, List<SortPattern> gets)
    {
        // It has had all the waits that a command gets.
        if (reads.HasMissed)
            return false;
        foreach (var element in elements)
            gets.ForEach(get => Fetch(get, element));
        return reads.TryAwait(ref context);
    }

    private void Fetch(SortPattern pattern, ReadOnlySpan<byte> element)
    {
        if (reads.HasRoom && pattern.NameOf(database, element, _key) is { } name)
            reads.Fetch(name);
    }
}
