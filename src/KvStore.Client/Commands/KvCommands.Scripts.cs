namespace KvStore.Client;

/// <content>Scripts, and messages to channels.</content>
public abstract partial class KvCommands
{
    /// <summary>Runs a script, whose text is sent only where the node does not have it yet.</summary>
    public virtual async Task<Reply> EvaluateAsync(
        KvScript script, KvValue[] keys, KvValue[] arguments, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(script);
        try
        {
            return await Write(script.Call("EVALSHA", script.Digest, keys, arguments), Whole, cancellation)
                .ConfigureAwait(false);
        }
        catch (KvErrorException error) when (error.Code == "NOSCRIPT")
        {
            return await Write(script.Call("EVAL", script.Text, keys, arguments), Whole, cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends a message to the subscribers of a channel, at all nodes. Returns how many of the asked node's own get it.
    /// </summary>
    public Task<long> PublishAsync(KvValue channel, KvValue message, CancellationToken cancellation = default) =>
        Write(["PUBLISH", channel, message], Integer, cancellation);

    internal static Reply Whole(Reply reply) => reply;
}
