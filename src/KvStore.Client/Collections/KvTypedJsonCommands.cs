using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using static KvStore.Client.ExactNumbers;

namespace KvStore.Client;

/// <summary>
/// JSON documents as objects, through System.Text.Json. The names differ from those of <see cref="KvJsonCommands"/>,
/// because a generic overload would take JSON text for a string to serialize.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "Each pair differs in a required JsonTypeInfo.")]
public static class KvTypedJsonCommands
{
    private const string UsesReflection = "A trimmed application needs the overload with a JsonTypeInfo.";

    // The serializer applies the caller's own limit to each match.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Sets a document at <c>$</c>, or values in it; false if the path's parent does not exist.</summary>
    [RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
    public static Task<bool> JsonSetValueAsync<T>(
        this KvCommands kv, KvValue key, string path, T value, JsonSerializerOptions? options = null,
        CancellationToken cancellation = default) =>
        kv.JsonSetAsync(key, path, Encode(JsonSerializer.SerializeToUtf8Bytes(value, options)), cancellation);

    /// <summary>Sets a document at <c>$</c>, or values in it; false if the path's parent does not exist.</summary>
    public static Task<bool> JsonSetValueAsync<T>(
        this KvCommands kv, KvValue key, string path, T value, JsonTypeInfo<T> type,
        CancellationToken cancellation = default) =>
        kv.JsonSetAsync(key, path, Encode(JsonSerializer.SerializeToUtf8Bytes(value, type)), cancellation);

    /// <summary>
    /// Applies a value as a merge patch, in which a null property deletes; false if the path's parent does not exist.
    /// </summary>
    [RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
    public static Task<bool> JsonMergeValueAsync<T>(
        this KvCommands kv, KvValue key, string path, T value, JsonSerializerOptions? options = null,
        CancellationToken cancellation = default) =>
        kv.JsonMergeAsync(key, path, Encode(JsonSerializer.SerializeToUtf8Bytes(value, options)), cancellation);

    /// <summary>
    /// Applies a value as a merge patch, in which a null property deletes; false if the path's parent does not exist.
    /// </summary>
    public static Task<bool> JsonMergeValueAsync<T>(
        this KvCommands kv, KvValue key, string path, T value, JsonTypeInfo<T> type,
        CancellationToken cancellation = default) =>
        kv.JsonMergeAsync(key, path, Encode(JsonSerializer.SerializeToUtf8Bytes(value, type)), cancellation);

    /// <summary>Returns the first match of a path; the default value if there is no such key or match.</summary>
    [RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
    public static Task<T?> JsonGetValueAsync<T>(
        this KvCommands kv, KvValue key, string path = "$", JsonSerializerOptions? options = null,
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetAsync(key, path, cancellation),
            json => First(json, path, match => match.Deserialize<T>(options)));

    /// <summary>Returns the first match of a path; the default value if there is no such key or match.</summary>
    public static Task<T?> JsonGetValueAsync<T>(
        this KvCommands kv, KvValue key, JsonTypeInfo<T> type, string path = "$",
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetAsync(key, path, cancellation),
            json => First(json, path, match => match.Deserialize(type)));

    /// <summary>Returns all matches of a path; none if the key does not exist.</summary>
    [RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
    public static Task<T?[]> JsonGetMatchesAsync<T>(
        this KvCommands kv, KvValue key, string path = "$", JsonSerializerOptions? options = null,
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetAsync(key, path, cancellation),
            json => Matches(json, path, match => match.Deserialize<T>(options)).ToArray());

    /// <summary>Returns all matches of a path; none if the key does not exist.</summary>
    public static Task<T?[]> JsonGetMatchesAsync<T>(
        this KvCommands kv, KvValue key, JsonTypeInfo<T> type, string path = "$",
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetAsync(key, path, cancellation),
            json => Matches(json, path, match => match.Deserialize(type)).ToArray());

    /// <summary>Returns the first match in each document, or the default value where there is none.</summary>
    [RequiresUnreferencedCode(UsesReflection), RequiresDynamicCode(UsesReflection)]
    public static Task<T?[]> JsonGetValuesAsync<T>(
        this KvCommands kv, KvValue[] keys, string path = "$", JsonSerializerOptions? options = null,
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetManyAsync(keys, path, cancellation),
            all => Array.ConvertAll(all, json => First(json, path, match => match.Deserialize<T>(options))));

    /// <summary>Returns the first match in each document, or the default value where there is none.</summary>
    public static Task<T?[]> JsonGetValuesAsync<T>(
        this KvCommands kv, KvValue[] keys, JsonTypeInfo<T> type, string path = "$",
        CancellationToken cancellation = default) =>
        ConvertAsync(
            kv.JsonGetManyAsync(keys, path, cancellation),
            all => Array.ConvertAll(all, json => First(json, path, match => match.Deserialize(type))));

    // Converters are the caller's code, which must not run in the connection's receive loop.
    [SuppressMessage("Usage", "VSTHRD003", Justification = "The caller has just started the task.")]
    private static async Task<T> ConvertAsync<TJson, T>(Task<TJson> reply, Func<TJson, T> convert) =>
        convert(await reply.ConfigureAwait(false));

    private static T? First<T>(KvValue json, string path, Func<JsonElement, T> deserialize) =>
        Matches(json, path, deserialize).FirstOrDefault();

    private static IEnumerable<T> Matches<T>(KvValue json, string path, Func<JsonElement, T> deserialize)
    {
        if (json.IsNull)
            yield break;
        using var document = JsonDocument.Parse(Decode(json.AsMemory()), AnyDepth);
        if (!path.StartsWith('$'))
        {
            yield return deserialize(document.RootElement);
            yield break;
        }
        foreach (var match in document.RootElement.EnumerateArray())
            yield return deserialize(match);
    }
}
