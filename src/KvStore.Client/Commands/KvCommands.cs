using System.Globalization;

namespace KvStore.Client;

/// <summary>
/// The commands, whichever way they go: through a <see cref="KvClient"/>, over one <see cref="KvConnection"/>, or
/// together in a <see cref="KvTransaction"/>. Each throws <see cref="KvErrorException"/> for an error of the node.
/// </summary>
public abstract partial class KvCommands
{
    private protected KvCommands()
    {
    }

    /// <summary>Asks for an answer, and returns how long it took.</summary>
    public async Task<TimeSpan> PingAsync(CancellationToken cancellation = default)
    {
        var begun = Time.GetTimestamp();
        await Read(["PING"], static reply => reply, cancellation).ConfigureAwait(false);
        return Time.GetElapsedTime(begun);
    }

    /// <summary>
    /// Sends any command, and returns its reply as it is. The client does not know which of them only read: none is
    /// asked again when its reply was lost.
    /// </summary>
    /// <example><c>await kv.ExecuteAsync("OBJECT", "IDLETIME", key)</c></example>
    public Task<Reply> ExecuteAsync(params KvValue[] command) => ExecuteAsync(command, CancellationToken.None);

    /// <inheritdoc cref="ExecuteAsync(KvValue[])"/>
    public virtual Task<Reply> ExecuteAsync(KvValue[] command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentOutOfRangeException.ThrowIfZero(command.Length, nameof(command));
        return Write(command, static reply => reply, cancellation);
    }

    /// <summary>The clock.</summary>
    private protected abstract TimeProvider Time { get; }

    /// <summary>Sends a command.</summary>
    /// <param name="command">Its name and arguments.</param>
    /// <param name="convert">Makes the result of a reply that is no error.</param>
    /// <param name="isRead">It changes nothing, so that it may be asked again when its reply was lost.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    private protected abstract Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation);

    internal Task<T> Read<T>(KvValue[] command, Func<Reply, T> convert, CancellationToken cancellation) =>
        SendAsync(command, convert, isRead: true, cancellation);

    internal Task<T> Write<T>(KvValue[] command, Func<Reply, T> convert, CancellationToken cancellation) =>
        SendAsync(command, convert, isRead: false, cancellation);

    internal static KvValue Value(Reply reply) => reply.Value;

    internal static long Integer(Reply reply) =>
        reply.Kind == ReplyKind.Integer ? reply.Integer : throw Unexpected(reply);

    internal static bool IsOne(Reply reply) => Integer(reply) == 1;

    internal static KvValue[] Values(Reply reply) => [.. reply.Items.Select(Value)];

    internal static double Number(Reply reply) => (double)reply.Value;

    internal static double? NumberOrNull(Reply reply) => reply.Kind == ReplyKind.Null ? null : Number(reply);

    /// <summary>Null for a null reply, and for the negative numbers that stand for "none".</summary>
    internal static long? NaturalOrNull(Reply reply) =>
        reply.Kind != ReplyKind.Null && Integer(reply) is >= 0 and var number ? number : null;

    internal static T[] Each<T>(Reply reply, Func<Reply, T> convert) => [.. reply.Items.Select(convert)];

    /// <summary>An optional word of a command.</summary>
    internal static KvValue[] Flag(string word, bool isSet) => isSet ? [word] : [];

    /// <summary>An item that the reply must have.</summary>
    internal static Reply Item(Reply reply, int index) =>
        index < reply.Items.Count ? reply.Items[index] : throw Unexpected(reply);

    /// <summary>A value that the map must have.</summary>
    internal static Reply Item(Reply reply, string name) => reply.Find(name) ?? throw Unexpected(reply);

    internal static Dictionary<KvValue, T> Map<T>(Reply reply, Func<Reply, T> convert)
    {
        var fields = new Dictionary<KvValue, T>(reply.Items.Count / 2);
        for (var i = 0; i + 1 < reply.Items.Count; i += 2)
            fields[reply.Items[i].Value] = convert(reply.Items[i + 1]);
        return fields;
    }

    private static Dictionary<KvValue, KvValue> Fields(Reply reply) => Map(reply, Value);

    private static KvUnexpectedReplyException Unexpected(Reply reply) =>
        new($"unexpected reply from the node: {reply.Kind}, {reply}");

    internal static KvValue Milliseconds(TimeSpan time) =>
        time > TimeSpan.Zero
            ? (long)Math.Ceiling(time.TotalMilliseconds)
            : throw new ArgumentOutOfRangeException(
                nameof(time), time.ToString("c", CultureInfo.InvariantCulture), "the time to live must be positive");
}
