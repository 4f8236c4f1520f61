namespace KvStore.Client;

/// <summary>The client that each slot's commands are sent through: one for each group. Immutable.</summary>
/// <param name="bySlot">An entry for every slot.</param>
/// <param name="home">Takes the commands that have no key, or keys in several groups.</param>
internal sealed class SlotRoutes(KvClient[] bySlot, KvClient home)
{
    public KvClient Home => home;

    public IReadOnlyList<KvClient> All { get; } = [.. bySlot.Append(home).Distinct()];

    /// <summary>Routes that send everything through one client.</summary>
    public static SlotRoutes Through(KvClient only) => new([.. Enumerable.Repeat(only, KeySlot.Count)], only);

    /// <summary>The client of the one group that a command uses; null if it uses several.</summary>
    public KvClient? Find(KvValue[] command)
    {
        if (All.Count == 1)
            return home;
        var keys = CommandKeys.Of(command);
        if (keys.First == 0)
            return keys.UsesAllGroups ? null : home;
        var first = bySlot[KeySlot.Of(command[keys.First])];
        for (var i = keys.First + keys.Step; keys.Step > 0 && i < command.Length; i += keys.Step)
        {
            if (bySlot[KeySlot.Of(command[i])] != first)
                return null;
        }
        return first;
    }

    /// <summary>The clients, except <see cref="Home"/>, of a command that uses several groups.</summary>
    public List<KvClient> OthersOf(KvValue[] command)
    {
        var keys = CommandKeys.Of(command);
        var used = keys.UsesAllGroups
            ? All
            : command.Skip(keys.First).Chunk(keys.Step).Select(words => bySlot[KeySlot.Of(words[0])]);
        return [.. used.Distinct().Where(client => client != home)];
    }

    /// <summary>The pairs of clients between which commands move if the next routes replace these.</summary>
    public List<(KvClient From, KvClient To)> ChangesTo(SlotRoutes next) =>
        [.. Entries.Zip(next.Entries).Where(static pair => pair.First != pair.Second).Distinct()];

    private IEnumerable<KvClient> Entries => bySlot.Append(home);
}
