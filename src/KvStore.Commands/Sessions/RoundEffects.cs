using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Sessions;

/// <summary>
/// Messages and keyspace events of the commands in a draft. They take place only if it is committed. Used on the
/// store's turn.
/// </summary>
/// <param name="undone">Called for a draft that was not committed, for caches of what it had changed.</param>
internal sealed class RoundEffects(Action undone)
{
    /// <summary>The keyspace events, as the commands have named them.</summary>
    public List<NamedEvent> Events { get; } = [];

    /// <summary>Actions that publish messages.</summary>
    public List<Action> Messages { get; } = [];

    /// <summary>Applies a committed entry with the given action, and publishes its events; null if off.</summary>
    public Action<NamedMutations, Action<Mutations>>? Announce { get; set; }

    /// <summary>Applies the committed entry of the draft, and has its effects take place.</summary>
    public void Commit(Mutations entry, Action<Mutations> apply)
    {
        if (Announce is { } announce)
            announce(new NamedMutations(entry, [.. Events]), apply);
        else
            apply(entry);
        Messages.ForEach(static publish => publish());
        Clear();
    }

    /// <summary>Forgets the effects of a draft that was not committed.</summary>
    public void Discard()
    {
        Clear();
        undone();
    }

    public void Clear()
    {
        Events.Clear();
        Messages.Clear();
    }
}
