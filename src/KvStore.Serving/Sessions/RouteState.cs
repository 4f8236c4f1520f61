using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>A connection's commands on other nodes, as far as the rest of the store needs to know them.</summary>
internal interface IRoutes
{
    /// <summary>True while other nodes run commands of the batch, or their replies are not relayed yet.</summary>
    bool HasReplies { get; }

    /// <summary>True unless a request is in flight.</summary>
    bool IsOver { get; }

    /// <summary>True if those replies may contain data that a tracking client caches.</summary>
    bool HasRead { get; }

    /// <summary>True once it has written to another group.</summary>
    bool HasWritten { get; }

    /// <summary>Ends its sessions on other nodes.</summary>
    void Close();
}

/// <summary>A node whose clients' commands run on this one.</summary>
internal interface ICaller
{
    /// <summary>Asks it for a sign of life. Returns the number for <see cref="HasAnswered"/>.</summary>
    long Probe();

    /// <summary>Whether it is known to have been alive after that probe was sent.</summary>
    bool HasAnswered(long probe);
}

/// <summary>Is told how a forwarded request runs, so that its receipts go with its writes.</summary>
internal interface IReceiptWriter
{
    /// <summary>Its batch or its waiter begins to run. One of the two ends must follow before any other runs.</summary>
    void BeginRun();

    /// <summary>A command has its reply.</summary>
    void EndCommand();

    void EndRun();

    /// <summary>Its waiter has run.</summary>
    /// <param name="reply">Empty if it goes on waiting.</param>
    void EndServing(ReadOnlySpan<byte> reply);
}

/// <summary>The link of a session that runs commands for a connection of another node, the caller.</summary>
internal interface IRemoteSession
{
    /// <summary>The same instance for all sessions of a link.</summary>
    ICaller Caller { get; }

    /// <summary>True if the caller is this node.</summary>
    bool IsLocal { get; }

    /// <summary>True if the caller is in this group.</summary>
    bool IsPeer { get; }

    /// <summary>How many databases the caller's node has.</summary>
    int Databases { get; set; }

    /// <summary>True if its commands run in rounds of consensus.</summary>
    bool IsInRounds { get; }

    /// <summary>True if this node loads, or stops and wants the caller to use another.</summary>
    bool IsClosed { get; }

    /// <summary>False if the caller may have given its request up, which must then write nothing.</summary>
    bool HasLease { get; }

    /// <summary>True once its replies are so large that it must begin no further command.</summary>
    bool IsFull { get; }

    /// <summary>True if its request may write.</summary>
    bool MayWrite { get; }

    /// <summary>True if a command of its request has run before the current one.</summary>
    bool IsPastFirstCommand { get; }

    /// <summary>True if the caller takes the marks of the keys as the reply to WATCH.</summary>
    bool WantsMarks { get; }

    /// <summary>True after <see cref="Stop"/>.</summary>
    bool HasStopped { get; }

    /// <summary>Set if its blocking command has waited at a leader which was lost.</summary>
    Doubt? Doubt { get; set; }

    /// <summary>Null unless its request needs receipts outside a round.</summary>
    IReceiptWriter? Receipts { get; }

    /// <summary>Set during a request whose caller has monitors.</summary>
    ScriptTrace? Trace { get; set; }

    /// <summary>The wait of its request until the link has room for the replies; null if it may begin.</summary>
    Claim? AwaitLink();

    /// <summary>Charges its replies so far to the link's credit.</summary>
    void CountReplies();

    /// <summary>Hands the current command and the rest of the request back to the caller.</summary>
    void Stop(bool needsLeader);

    /// <summary>The same, because its client must begin a new session before it writes.</summary>
    void StopUnbound();

    /// <summary>Sends an invalidation to the caller; null stands for all keys.</summary>
    void Invalidate(IReadOnlyList<byte[]>? keys);

    /// <summary>Tells the caller that its command has found nothing to take. The caller enforces the timeout.</summary>
    /// <param name="timeoutMs">0 for no limit.</param>
    /// <param name="resolved">The arguments with which it must go on at another node; null for its own.</param>
    void OnBlocked(long timeoutMs, RequestArguments? resolved);

    /// <summary>Tells the caller that its command has left the queues.</summary>
    void OnUnblocked();

    /// <summary>Has its blocked command go on in a round. Only if <see cref="IsInRounds"/>.</summary>
    void Wake();
}

/// <summary>A leader that was lost while a pop was blocked there. It may have served the pop unseen.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Leader">The leader.</param>
/// <param name="Number">It has reported that its mutations up to this one did not.</param>
internal sealed record Doubt(string Group, IncarnationId Leader, long Number);

/// <summary>How often a connection's command has been handed back in a row, and when last.</summary>
internal readonly record struct Bounces(int Count, long LastMs);
