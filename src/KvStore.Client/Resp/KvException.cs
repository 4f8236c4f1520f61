using System.Diagnostics.CodeAnalysis;

namespace KvStore.Client;

/// <summary>What the client throws; the kinds below say whether a command was executed.</summary>
public abstract class KvException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The node answered with an error. What that means for the data is in its words.</summary>
[SuppressMessage("Design", "RCS1194", Justification = "It always has a reply.")]
public sealed class KvErrorException : KvException
{
    /// <summary>Creates the exception for an error reply.</summary>
    public KvErrorException(Reply reply)
        : base(reply.ToString()) => Reply = reply;

    internal KvErrorException(KvErrorException error, string advice)
        : base($"{error.Message}; {advice}", error) => Reply = error.Reply;

    /// <summary>The answer.</summary>
    public Reply Reply { get; }

    /// <summary>Its first word, which programs may go by: <c>ERR</c>, <c>WRONGTYPE</c>, <c>OOM</c>.</summary>
    public string Code => Message.Split(' ', 2)[0];
}

/// <summary>The node's answer is not what this client knows of the command.</summary>
public sealed class KvUnexpectedReplyException(string message) : KvException(message);
