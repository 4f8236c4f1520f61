namespace KvStore.Commands.Execution;

/// <summary>
/// The checks that apply to a command, from <c>Admission.ChecksFor</c>. A check runs only under its flag, so a
/// command without any can run at once, as most calls of GET and SET do.
/// </summary>
[Flags]
internal enum Checks
{
    None = 0,
    Arity = 1 << 0,
    Permission = 1 << 1,
    Listener = 1 << 2,
    Transaction = 1 << 3,
    Routing = 1 << 4,
    Node = 1 << 5,
    Pause = 1 << 6,
    Eviction = 1 << 7,
    SeveralKeys = 1 << 8,
    OwnLevel = 1 << 9,
    Round = 1 << 10,
    Removal = 1 << 11,
    Offer = 1 << 12,

    /// <summary>Only its route is in doubt. Any other flag has that found too.</summary>
    Place = 1 << 13,
    Blocking = 1 << 14,
    Definitions = 1 << 15,
    Cold = 1 << 16,
}

internal static class ChecksExtensions
{
    /// <summary>Unlike <see cref="Enum.HasFlag"/>, this allocates nothing before the JIT has optimised it.</summary>
    public static bool Has(this Checks checks, Checks check) => (checks & check) != Checks.None;
}
