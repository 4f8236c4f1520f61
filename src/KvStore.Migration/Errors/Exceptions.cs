using KvStore.Client;

namespace KvStore.Migration.Errors;

/// <summary>The command line is invalid. The message is printed for the user.</summary>
internal sealed class UsageException(string message) : Exception(message)
{
    /// <summary>What a mistyped word probably stands for; null if nothing is close.</summary>
    public string? Suggestion { get; init; }
}

/// <summary>The connection could not be opened, or was lost. The message is printed for the user.</summary>
internal sealed class NoConnectionException(string message) : Exception(message);

/// <summary>The node answered with an error, which is printed like any reply.</summary>
internal sealed class RefusedException(Reply reply) : Exception(reply.ToString())
{
    public Reply Reply { get; } = reply;
}

/// <summary>A verb failed in <c>kv</c> itself, not on a node. The message is printed for the user.</summary>
internal sealed class FailedException(string message, Reply? refusal = null) : Exception(message)
{
    /// <summary>The node's error that caused it, for a caller that can retry.</summary>
    public Reply? Refusal { get; } = refusal;
}
