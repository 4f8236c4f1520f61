using System.Buffers;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Waits;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Storage;

namespace KvStore.Commands.Families.Sorting;

/// <summary>Has a SORT wait for the cold values that its patterns name, while other clients run.</summary>
internal sealed class SortFetches(ColdTier tier, int database)
{
    private readonly ArrayBufferWriter<byte> _key = new();
    private ColdFetch _fetch = new(ColdKeys.MaxBytes) { IsScan = true };

    /// <summary>Returns null if this command cannot wait.</summary>
    public static SortFetches? For(ref readonly CommandContext context) =>
        ColdKeys.MayAwait(in context) ? new(context.Replica.Cold, context.Session.Database) : null;

    /// <summary>True if the command is suspended until the weights of all elements are read.</summary>
    public bool AwaitsWeights(ref CommandContext context, KeyType type, SortPattern by)
    {
        if (type == KeyType.None || !by.NamesKeys)
            return false;
        foreach (var member in context.Keyspace.Collections(type).Members(context[1]))
            Fetch(by, type == KeyType.List ? member.Value : member.Name);
        return ColdKeys.TryAwait(ref context, _fetch.Wait);
    }

    /// <summary>True if the command is suspended until the values of the selected elements are read.</summary>
    public bool AwaitsValues(ref CommandContext context, List<byte[]> elements, List<SortPattern> gets)
    {
        // It has had all the waits that a command gets.
        if (_fetch.Wait is not null)
            return false;
        foreach (var element in elements)
            gets.ForEach(get => Fetch(get, element));
        return ColdKeys.TryAwait(ref context, _fetch.Wait);
    }

    private void Fetch(SortPattern pattern, ReadOnlySpan<byte> element)
    {
        if (_fetch.BytesLeft <= 0 || pattern.NameOf(database, element, _key) is not { } name)
            return;
        if (StorageKey.NamesMember(name))
            tier.Fetch(name, ref _fetch);
        else
            tier.FetchAll(name, ref _fetch);
    }
}
