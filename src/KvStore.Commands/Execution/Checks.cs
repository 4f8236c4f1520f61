namespace KvStore.Commands.Execution;

/// <summary>
/// The checks that apply to a command, from <c>Admission.ChecksFor</c>. A check runs only under its flag, so a
/// command without any can run at once, as most calls of GET and SET do.
/// </summary>
[Flags]
internal enum Checks
{
    None = 0,

    /// <summary>It has the wrong number of arguments.</summary>
    Arity = 1 << 0,

    /// <summary>Its user is restricted, or the cluster's protocol may lack the command or its database.</summary>
    Permission = 1 << 1,

    /// <summary>Its connection is a subscriber or a monitor.</summary>
    Listener = 1 << 2,

    /// <summary>Its connection is between MULTI and EXEC.</summary>
    Transaction = 1 << 3,

    /// <summary>It may belong to another group or node.</summary>
    Routing = 1 << 4,

    /// <summary>This node may refuse it, because it is loading, stopping or full.</summary>
    Node = 1 << 5,

    /// <summary>CLIENT PAUSE holds it.</summary>
    Pause = 1 << 6,

    /// <summary>It may have to wait for an eviction.</summary>
    Eviction = 1 << 7,

    /// <summary>Its keys may be in several slots.</summary>
    SeveralKeys = 1 << 8,

    /// <summary>Its level depends on more than its kind, so the fast path cannot find it.</summary>
    OwnLevel = 1 << 9,

    /// <summary>It runs in a round of consensus.</summary>
    Round = 1 << 10,

    /// <summary>A removal in slices may have locked one of its keys.</summary>
    Removal = 1 << 11,

    /// <summary>Blocked clients may have to be served from its keys first.</summary>
    Offer = 1 << 12,

    /// <summary>Only its route is in doubt. With any other flag, admission finds the route too.</summary>
    Place = 1 << 13,

    /// <summary>It may block.</summary>
    Blocking = 1 << 14,

    /// <summary>It may change users.</summary>
    Definitions = 1 << 15,

    /// <summary>It may need a cold value.</summary>
    Cold = 1 << 16,

    /// <summary>It may write, and this node has fewer peers than <c>min-replicas-to-write</c>.</summary>
    Replicas = 1 << 17,
}

internal static class ChecksExtensions
{
    /// <summary>Unlike <see cref="Enum.HasFlag"/>, this allocates nothing before the JIT has optimised it.</summary>
    public static bool Has(this Checks checks, Checks check) => (checks & check) != Checks.None;
}
