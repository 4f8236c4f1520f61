using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Sets. Members are returned in no particular order.</summary>
public static class KvSetCommands
{
    /// <summary>Adds a member; true if it is new.</summary>
    public static Task<bool> SetAddAsync(
        this KvCommands kv, KvValue key, KvValue member, CancellationToken cancellation = default) =>
        kv.Write(["SADD", key, member], IsOne, cancellation);

    /// <summary>Adds members, and returns how many are new.</summary>
    public static Task<long> SetAddManyAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Write(["SADD", key, .. members], Integer, cancellation);

    /// <summary>Removes members, and returns how many of them existed.</summary>
    public static Task<long> SetRemoveAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Write(["SREM", key, .. members], Integer, cancellation);

    /// <summary>Takes a random member; null if the set is empty.</summary>
    public static Task<KvValue> SetPopAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Write(["SPOP", key], Value, cancellation);

    /// <summary>Whether a set has a member.</summary>
    public static Task<bool> SetContainsAsync(
        this KvCommands kv, KvValue key, KvValue member, CancellationToken cancellation = default) =>
        kv.Read(["SISMEMBER", key, member], IsOne, cancellation);

    /// <summary>Whether a set has each of the members.</summary>
    public static Task<bool[]> SetContainsManyAsync(
        this KvCommands kv, KvValue key, KvValue[] members, CancellationToken cancellation = default) =>
        kv.Read(["SMISMEMBER", key, .. members], static reply => Each(reply, IsOne), cancellation);

    /// <summary>Returns up to <paramref name="count"/> random members. A negative count allows repeats.</summary>
    public static Task<KvValue[]> SetRandomMembersAsync(
        this KvCommands kv, KvValue key, long count = 1, CancellationToken cancellation = default) =>
        kv.Read(["SRANDMEMBER", key, count], Values, cancellation);

    /// <summary>Moves a member to another set; false if the source lacks it.</summary>
    public static Task<bool> SetMoveAsync(
        this KvCommands kv, KvValue source, KvValue destination, KvValue member,
        CancellationToken cancellation = default) =>
        kv.Write(["SMOVE", source, destination, member], IsOne, cancellation);

    /// <summary>Returns the number of members.</summary>
    public static Task<long> SetLengthAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["SCARD", key], Integer, cancellation);

    /// <summary>Returns all members.</summary>
    public static Task<KvValue[]> SetMembersAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["SMEMBERS", key], Values, cancellation);

    /// <summary>Returns the members that are in all of the sets.</summary>
    public static Task<KvValue[]> SetIntersectAsync(
        this KvCommands kv, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Read(["SINTER", .. keys], Values, cancellation);

    /// <summary>Returns the members that are in any of the sets.</summary>
    public static Task<KvValue[]> SetUnionAsync(
        this KvCommands kv, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Read(["SUNION", .. keys], Values, cancellation);

    /// <summary>Returns the members of the first set that are in none of the others.</summary>
    public static Task<KvValue[]> SetDifferenceAsync(
        this KvCommands kv, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Read(["SDIFF", .. keys], Values, cancellation);

    /// <summary>Stores the result of <see cref="SetIntersectAsync"/>, and returns its size.</summary>
    public static Task<long> SetStoreIntersectionAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["SINTERSTORE", destination, .. keys], Integer, cancellation);

    /// <summary>Stores the result of <see cref="SetUnionAsync"/>, and returns its size.</summary>
    public static Task<long> SetStoreUnionAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["SUNIONSTORE", destination, .. keys], Integer, cancellation);

    /// <summary>Stores the result of <see cref="SetDifferenceAsync"/>, and returns its size.</summary>
    public static Task<long> SetStoreDifferenceAsync(
        this KvCommands kv, KvValue destination, KvValue[] keys, CancellationToken cancellation = default) =>
        kv.Write(["SDIFFSTORE", destination, .. keys], Integer, cancellation);
}
