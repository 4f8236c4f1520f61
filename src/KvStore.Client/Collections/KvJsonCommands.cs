using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>
/// JSON documents. Values are JSON text. A path that begins with <c>$</c> gives an array of all matches, and a legacy
/// path, such as <c>.</c> or <c>.name</c>, one value.
/// </summary>
public static class KvJsonCommands
{
    /// <summary>Sets a document at <c>$</c>, or values in it; false if the path's parent does not exist.</summary>
    public static Task<bool> JsonSetAsync(
        this KvCommands kv, KvValue key, string path, KvValue json, CancellationToken cancellation = default) =>
        kv.Write(["JSON.SET", key, path, json], IsDone, cancellation);

    /// <summary>Applies a JSON Merge Patch (RFC 7396); false if the path's parent does not exist.</summary>
    public static Task<bool> JsonMergeAsync(
        this KvCommands kv, KvValue key, string path, KvValue json, CancellationToken cancellation = default) =>
        kv.Write(["JSON.MERGE", key, path, json], IsDone, cancellation);

    /// <summary>Returns a document or a part of it; null if the key does not exist.</summary>
    public static Task<KvValue> JsonGetAsync(
        this KvCommands kv, KvValue key, string path = ".", CancellationToken cancellation = default) =>
        kv.Read(["JSON.GET", key, path], Value, cancellation);

    /// <summary>Returns a path of several documents, with null for a key that has none.</summary>
    public static Task<KvValue[]> JsonGetManyAsync(
        this KvCommands kv, KvValue[] keys, string path = ".", CancellationToken cancellation = default) =>
        kv.Read(["JSON.MGET", .. keys, path], Values, cancellation);

    /// <summary>Deletes the matches of a path, and returns how many there were.</summary>
    public static Task<long> JsonDeleteAsync(
        this KvCommands kv, KvValue key, string path, CancellationToken cancellation = default) =>
        kv.Write(["JSON.DEL", key, path], Integer, cancellation);

    private static bool IsDone(Reply reply) => reply.Kind != ReplyKind.Null;
}
