using System.Diagnostics.CodeAnalysis;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>The promises that a run checks. None needs knowledge of a feature.</summary>
internal enum Rule
{
    /// <summary>A reply is Redis's, or a refusal at a limit that the data or the request reaches.</summary>
    Replies,

    /// <summary>Every node has Redis's data. Only eviction drops keys, at a limit that the data reaches.</summary>
    Data,

    /// <summary>Keys are evicted only to make room for a write, or because an operator has lowered the limit.</summary>
    Evictions,

    /// <summary>A deletion is never refused.</summary>
    Deletions,

    /// <summary>No node ends by itself, and every node starts again.</summary>
    Survival,

    /// <summary>A node stays within its memory. Its disk cannot be exceeded.</summary>
    Limits,

    /// <summary>Commands are answered, and the cluster heals without an operator.</summary>
    Progress,

    /// <summary>A procedure that reports success has done what it says.</summary>
    Procedures,
}

/// <summary>A broken promise.</summary>
/// <param name="Rule">Which.</param>
/// <param name="Operation">The number of the plan's operation, from 1; 0 for the start.</param>
/// <param name="Message">What was seen.</param>
internal sealed record Violation(Rule Rule, int Operation, string Message)
{
    public override string ToString() => $"operation {Operation} breaks the rule '{Rule}': {Message}";
}

/// <summary>Ends a run.</summary>
[SuppressMessage("Roslynator", "RCS1194", Justification = "It always has a rule.")]
internal sealed class ViolationException(Rule rule, string message) : Exception(message)
{
    public Rule Rule => rule;
}
