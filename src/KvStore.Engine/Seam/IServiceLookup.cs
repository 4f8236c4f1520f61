namespace KvStore.Engine.Seam;

/// <summary>The nodes that a service name resolves to. Never blocks, so an actor can use it.</summary>
public interface IServiceLookup
{
    /// <summary>The last answer, which may be incomplete or outdated; empty before the first.</summary>
    IReadOnlyList<Address> Addresses { get; }

    /// <summary>Why the last lookup failed; null if it succeeded.</summary>
    string? Failure { get; }

    /// <summary>Starts a lookup, unless one is in flight.</summary>
    void Refresh();
}
