using System.Buffers;
using System.Collections.Frozen;
using System.Diagnostics;
using System.Globalization;

namespace KvStore.Client;

/// <summary>
/// Spans by https://opentelemetry.io/docs/specs/semconv/db/redis/. They have no arguments, replies or error messages,
/// since each of those can contain a value or a password.
/// </summary>
internal static class Spans
{
    public const string SourceName = "KvStore.Client";

    private const string Other = "_OTHER";

    /// <summary>No command has a longer name.</summary>
    private const int MaxNameLength = 24;

    private static readonly ActivitySource Source =
        new(SourceName, typeof(Spans).Assembly.GetName().Version?.ToString(3));

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._-");

    // A list, because a script's error can begin with any text.
    private static readonly FrozenSet<string> ErrorCodes = new[]
    {
        "ASK", "BUSY", "BUSYGROUP", "BUSYKEY", "CLUSTERDOWN", "CROSSSLOT", "ERR", "EXECABORT", "IDONTKNOW", "INDEXING",
        "INVALIDOBJ", "LOADING", "MISCONF", "MOVED", "NOAUTH", "NOGROUP", "NOLEADER", "NOPERM", "NOPROTO", "NOQUORUM",
        "NOSCRIPT", "NOTBUSY", "OOM", "READONLY", "SESSIONLOST", "TIMEOUT", "TRYAGAIN", "UNBLOCKED", "WRONGPASS",
        "WRONGTYPE", "FLUSHED", "NOHISTORY", "NOREPLICAS",
    }.ToFrozenSet(StringComparer.Ordinal);

    public static bool HaveListeners => Source.HasListeners();

    /// <summary>Runs <paramref name="send"/> in a span, which is null if no listener samples it.</summary>
    public static Task<T> OfCommandAsync<T>(
        KvValue[] command, KvClientOptions options, Func<Activity?, Task<T>> send) =>
        // A null argument throws at the call, as it does without a listener.
        Array.Exists(command, static word => word.IsNull)
            ? send(null)
            : RunAsync(NameOf(command[0]), commands: 1, options, send);

    /// <inheritdoc cref="OfCommandAsync"/>
    public static Task<bool> OfTransactionAsync(
        List<Request> commands, KvClientOptions options, Func<Activity?, Task<bool>> send)
    {
        var names = commands.Select(static command => NameOf(command.Name)).Distinct(StringComparer.OrdinalIgnoreCase);
        return RunAsync(names.ToList() is [var only] ? $"MULTI {only}" : "MULTI", commands.Count, options, send);
    }

    /// <summary>Records where a request goes. After a failover, the last node counts.</summary>
    public static void SetServer(this Activity span, KvEndpoint node) =>
        span.SetTag("server.address", node.Host).SetTag("server.port", node.Port > 0 ? node.Port : null);

    public static void SetError(this Activity span, Exception error)
    {
        var type = error.GetType().FullName;
        if (error is KvErrorException { Code: var word })
        {
            var code = ErrorCodes.Contains(word) ? word : null;
            span.SetTag("db.response.status_code", code);
            type = code ?? Other;
        }
        span.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error);
    }

    // A caller may pass a whole command line as the name by mistake.
    private static string NameOf(KvValue name) =>
        name.Length is > 0 and <= MaxNameLength && name.ToString() is var text
        && !text.AsSpan().ContainsAnyExcept(NameCharacters)
            ? text
            : Other;

    // Being async, this leaves the caller's current span alone, so pipelined commands are siblings.
    private static async Task<T> RunAsync<T>(
        string name, int commands, KvClientOptions options, Func<Activity?, Task<T>> send)
    {
        KeyValuePair<string, object?>[] tags =
        [
            new("db.system.name", "redis"),
            new("db.operation.name", name),
            new("db.namespace", options.Database.ToString(CultureInfo.InvariantCulture)),
        ];
        using var span = Source.StartActivity(name, ActivityKind.Client, parentContext: default, tags);
        if (commands != 1)
            span?.SetTag("db.operation.batch.size", commands);
        try
        {
            return await send(span).ConfigureAwait(false);
        }
        catch (Exception error) when (span is not null)
        {
            span.SetError(error);
            throw;
        }
    }
}
