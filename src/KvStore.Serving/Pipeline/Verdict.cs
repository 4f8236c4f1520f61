using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline.Routing;

namespace KvStore.Serving.Pipeline;

/// <summary>The outcomes of <see cref="Admission"/>.</summary>
internal enum VerdictKind
{
    /// <summary>Run the command now.</summary>
    Run,

    /// <summary>Reply with an error.</summary>
    Refuse,

    /// <summary>Add the command to the connection's transaction.</summary>
    Queue,

    /// <summary>The command is suspended, and is admitted again when its wait is over.</summary>
    Wait,

    /// <summary>Involve other nodes, as its <see cref="Verdict.Destination"/> says.</summary>
    Forward,

    /// <summary>Another node has run the command, and its reply is written.</summary>
    Answered,
}

/// <summary>The decision on one command.</summary>
/// <param name="Kind">What to do with it.</param>
/// <param name="Error">For a refusal, the error line with its code.</param>
/// <param name="Role">For a refusal, how it affects the connection's transaction.</param>
internal readonly record struct Verdict(
    VerdictKind Kind, string? Error = null, TransactionRole Role = TransactionRole.Queued)
{
    /// <summary>Where a command that is forwarded runs.</summary>
    public Destination Destination { get; private init; }

    /// <summary>True if the command is to run now, here or elsewhere.</summary>
    public bool Proceeds => Kind is VerdictKind.Run or VerdictKind.Forward;

    /// <summary>True for a refusal because this node is loading or stopping.</summary>
    public bool IsNodeClosed => Error is Errors.Loading or Errors.AwaitsNodes or Errors.LoadStopped or Errors.Stopping;

    public static Verdict Run => default;

    public static Verdict Wait => new(VerdictKind.Wait);

    public static Verdict Answered => new(VerdictKind.Answered);

    public static Verdict Forward(Destination destination) => new(VerdictKind.Forward) { Destination = destination };

    public static Verdict Refuse(string error, TransactionRole role = TransactionRole.Queued) =>
        new(VerdictKind.Refuse, error, role);
}

/// <summary>Why the node refuses commands. It changes only between turns, so it is read once for each batch.</summary>
/// <param name="Closed">The error for commands that need the data; null while the node serves.</param>
/// <param name="WriteRefusal">The error for writes; null while they are accepted.</param>
internal readonly record struct NodeState(string? Closed, string? WriteRefusal)
{
    /// <summary>True while the batch's levels are all leader, and this node leads without an open round.</summary>
    public bool IsAtLeader { get; init; }

    /// <summary>False if it refuses some commands, or if the batch has a request that may not fit its memory.</summary>
    public bool TakesAll { get; init; } = Closed is null && WriteRefusal is null;

    public string? ClosedTo(CommandSpec spec) => spec.IsAnsweredWhileLoading ? null : Closed;
}
