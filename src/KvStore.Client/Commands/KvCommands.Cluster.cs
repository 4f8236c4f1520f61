namespace KvStore.Client;

/// <summary>The cluster as a node sees it.</summary>
/// <param name="Self">The address of that node.</param>
/// <param name="Leader">
/// The address of the membership leader, which admits and removes members; empty while there is none. It is unrelated
/// to <see cref="KvConsistency.Leader"/>.
/// </param>
/// <param name="Members">All members.</param>
public sealed record KvCluster(string Self, string Leader, IReadOnlyList<KvMember> Members);

/// <summary>A node of the cluster.</summary>
/// <param name="Address">Where the other nodes reach it.</param>
/// <param name="Status">Where it stands between joining and removed: <c>up</c> is a full member.</param>
/// <param name="IsReachable">False while other members miss its heartbeats.</param>
public sealed record KvMember(string Address, string Status, bool IsReachable);

/// <summary>A write that was lost to another, of which it did not know.</summary>
/// <param name="Key">The key of both.</param>
/// <param name="Field">The field of a hash; null for a string.</param>
/// <param name="Database">The database of the key.</param>
/// <param name="Winner">The node that accepted what stayed.</param>
/// <param name="Loser">The node that accepted what was lost.</param>
/// <param name="At">When the asked node saw it.</param>
/// <param name="IsPossible">An overwrite whose history is not known: it may have been no conflict.</param>
public sealed record KvConflict(
    KvValue Key, KvValue Field, int Database, string Winner, string Loser, DateTimeOffset At, bool IsPossible);

/// <content>
/// Commands that Redis does not have. By default the leader decides conditions. Locks, and conditions that must hold
/// in a partition, need <see cref="KvClientOptions.Consistency"/> set to <see cref="KvConsistency.Linearizable"/>.
/// </content>
public abstract partial class KvCommands
{
    /// <summary>Returns the members of the cluster, as the asked node sees them.</summary>
    public Task<KvCluster> GetClusterAsync(CancellationToken cancellation = default) => Read(
        ["KVCLUSTER", "SHOW"],
        static reply => new KvCluster(
            Text(reply, "self"),
            Text(reply, "leader"),
            [
                .. Part(reply, "members").Items.Select(static member => new KvMember(
                    Text(member, "address"), Text(member, "status"), Part(member, "reachable").Integer != 0)),
            ]),
        cancellation);

    /// <summary>Returns the last writes that were lost to concurrent ones, newest first.</summary>
    /// <param name="count">How many at most. A node keeps the last 16,384 that it has seen.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    public Task<KvConflict[]> GetConflictsAsync(int count = 10, CancellationToken cancellation = default) => Read(
        ["CONFLICTS", count],
        static reply => reply.Items.Select(Conflict).ToArray(),
        cancellation);

    /// <summary>Returns a value and its version; null where the key does not exist.</summary>
    public Task<KvVersioned?> GetVersionedAsync(KvValue key, CancellationToken cancellation = default) => Read(
        ["GETV", key],
        static reply => reply.Kind == ReplyKind.Null
            ? null
            : new KvVersioned(reply.Items[0].Value, (long)reply.Items[1].Value),
        cancellation);

    /// <summary>Sets a key that still has a version; false where it has another.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="version">What <see cref="GetVersionedAsync"/> has returned; 0 where there was no key.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    public Task<bool> SetIfVersionAsync(
        KvValue key, KvValue value, long version, CancellationToken cancellation = default) =>
        Write(
            ["SET", key, value, "IFVERSION", version], static reply => reply.Kind != ReplyKind.Null, cancellation);

    /// <summary>Sets a key that has the expected value; false where it has another, or does not exist.</summary>
    public Task<bool> CompareAndSetAsync(
        KvValue key, KvValue expected, KvValue value, CancellationToken cancellation = default) =>
        Write(["CAS", key, expected, value], IsOne, cancellation);

    /// <summary>
    /// Takes a lock for all nodes, and returns its token, a number that is greater for every later holder; null where
    /// another has it. A holder may be suspended for longer than the lock lasts: have what it guards refuse a token
    /// below the greatest that it has seen.
    /// </summary>
    /// <param name="key">The lock.</param>
    /// <param name="time">After which it ends by itself.</param>
    /// <param name="token">
    /// The holder's, which keeps the lock for as long from now on. Where the lock had ended and is free, it is taken
    /// anew, and the answer is another token.
    /// </param>
    /// <param name="cancellation">Ends the waiting.</param>
    public Task<long?> LockAsync(
        KvValue key, TimeSpan time, long? token = null, CancellationToken cancellation = default) => Write(
        token is { } held ? ["LOCK", key, Milliseconds(time), held] : ["LOCK", key, Milliseconds(time)],
        static reply => reply.Kind == ReplyKind.Null ? (long?)null : (long)reply.Value,
        cancellation);

    /// <summary>Gives a lock back; false where it was no longer that of the token.</summary>
    public Task<bool> UnlockAsync(KvValue key, long token, CancellationToken cancellation = default) =>
        Write(["UNLOCK", key, token], IsOne, cancellation);

    /// <summary>Returns a token of all that this client may have seen, for <see cref="AwaitSessionAsync"/>.</summary>
    public Task<KvValue> GetSessionAsync(CancellationToken cancellation = default) =>
        Read(["SESSION"], Value, cancellation);

    /// <summary>
    /// Waits until the node has all that a session has seen, on whatever node that was: what is read behind it is not
    /// older. Others who use the same connection wait too.
    /// </summary>
    /// <exception cref="KvErrorException">
    /// <c>TIMEOUT</c>: the node does not have it yet; <c>SESSIONLOST</c>: some of it is gone.
    /// </exception>
    public Task AwaitSessionAsync(KvValue session, CancellationToken cancellation = default) =>
        Read(["SESSION", session], static _ => true, cancellation);

    private static KvConflict Conflict(Reply reply) => new(
        Part(reply, "key").Value,
        Part(reply, "field").Value,
        (int)Part(reply, "database").Integer,
        Text(reply, "winner"),
        Text(reply, "loser"),
        DateTimeOffset.FromUnixTimeMilliseconds(Part(reply, "at-ms").Integer),
        Part(reply, "possible").Integer != 0);

    private static Reply Part(Reply reply, string name) => reply.Find(name) ?? throw Unexpected(reply);

    private static string Text(Reply reply, string name) => Part(reply, name).ToString();
}
