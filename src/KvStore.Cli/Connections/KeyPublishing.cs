using KvStore.Backup.Publishing;

namespace KvStore.Cli.Connections;

/// <summary>Publishes keys through a connection.</summary>
internal static class KeyPublishing
{
    /// <summary>The node answers only once it has written all the members of a stage, which may be millions.</summary>
    private static readonly TimeSpan StageTime = TimeSpan.FromSeconds(60);

    public static Task<KeyPublisher> OpenPublisherAsync(this NodeConnection connection, Action<string> warn) =>
        KeyPublisher.OpenAsync(
            async commands => await Task.WhenAll(
                commands.Select(command => connection.SendAsync(command, RunsStage(command) ? StageTime : default))),
            TimeProvider.System,
            warn);

    private static bool RunsStage(byte[][] command) =>
        command is [_, var verb, _, var source, ..] && verb.AsSpan().SequenceEqual("PUBLISH"u8)
        && source.AsSpan().SequenceEqual("STAGE"u8);
}
