using KvStore.Backup.Publishing;
using KvStore.Client;

namespace KvStore.Migration.Connections;

/// <summary>Publishes keys through a connection.</summary>
internal static class KeyPublishing
{
    /// <summary>The node answers only once it has written all the members of a stage, which may be millions.</summary>
    private static readonly TimeSpan StageTime = TimeSpan.FromSeconds(60);

    public static Task<KeyPublisher> OpenPublisherAsync(this NodeConnection connection, Action<string> warn) =>
        KeyPublisher.OpenAsync(connection.SendPipelineAsync, TimeProvider.System, warn);

    /// <summary>Takes the marks now. Set the result's connection later, since an idle one might be closed.</summary>
    public static async Task<KeyPublisher> MarkAsync(ConnectOptions options, Action<string> warn)
    {
        using var connection = await NodeConnection.OpenAsync(options.Endpoint!, options.Timeout);
        return await connection.OpenPublisherAsync(warn);
    }

    public static async Task<IReadOnlyList<Reply>> SendPipelineAsync(
        this NodeConnection connection, IReadOnlyList<byte[][]> commands) => await Task.WhenAll(
        commands.Select(command => connection.SendAsync(command, RunsStage(command) ? StageTime : default)));

    private static bool RunsStage(byte[][] command) =>
        command is [_, var verb, _, var source, ..] && verb.AsSpan().SequenceEqual("PUBLISH"u8)
        && source.AsSpan().SequenceEqual("STAGE"u8);
}
