using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>A library, with the names of its functions.</summary>
public sealed record KvLibrary(string Name, IReadOnlyList<string> Functions);

/// <summary>Functions: named Lua code that the database stores in libraries.</summary>
public static class KvFunctionCommands
{
    /// <summary>Stores a library, whose first line is <c>#!lua name=NAME</c>, and returns its name.</summary>
    public static Task<string> FunctionLoadAsync(
        this KvCommands kv, string code, bool replace = false, CancellationToken cancellation = default) =>
        kv.Write(
            ["FUNCTION", "LOAD", .. Flag("REPLACE", replace), code],
            static reply => reply.ToString(),
            cancellation);

    /// <summary>Deletes a library, which must exist.</summary>
    public static Task FunctionDeleteAsync(
        this KvCommands kv, string library, CancellationToken cancellation = default) =>
        kv.Write(["FUNCTION", "DELETE", library], Whole, cancellation);

    /// <summary>Returns the libraries.</summary>
    public static Task<KvLibrary[]> FunctionListAsync(
        this KvCommands kv, CancellationToken cancellation = default) =>
        kv.Read(["FUNCTION", "LIST"], static reply => Each(reply, Library), cancellation);

    /// <summary>Calls a function. The call is not repeated if its reply is lost.</summary>
    public static Task<Reply> FunctionCallAsync(
        this KvCommands kv, string function, KvValue[] keys, KvValue[] arguments,
        CancellationToken cancellation = default) =>
        kv.Write(["FCALL", function, keys.Length, .. keys, .. arguments], Whole, cancellation);

    /// <summary>Calls a function with the flag <c>no-writes</c>. The call is repeated if its reply is lost.</summary>
    public static Task<Reply> FunctionCallReadOnlyAsync(
        this KvCommands kv, string function, KvValue[] keys, KvValue[] arguments,
        CancellationToken cancellation = default) =>
        kv.Read(["FCALL_RO", function, keys.Length, .. keys, .. arguments], Whole, cancellation);

    private static KvLibrary Library(Reply reply) => new(
        Item(reply, "library_name").ToString(),
        Each(Item(reply, "functions"), static function => Item(function, "name").ToString()));
}
