namespace KvStore.Actors.Remoting;

/// <summary>The node that a transport belongs to, and its largest message.</summary>
internal sealed record TransportSettings(string System, int Uid, string Hostname, int Port, long MaxMessageBytes)
{
    private const string Section = "akka.remote.dot-netty.tcp";
    private const int DefaultPort = 2552;
    private const int DefaultFrameBytes = 128_000;
    private const int FramesPerMessage = 16;

    public string Protocol { get; } = "akka.tcp";

    /// <summary>Reads Akka.NET's keys, which have its defaults.</summary>
    public static TransportSettings Read(Config config, string system, int uid) => new(
        system,
        uid,
        config.GetString($"{Section}.hostname") ?? "127.0.0.1",
        config.GetInt($"{Section}.port", DefaultPort),
        FramesPerMessage * config.GetByteSize($"{Section}.maximum-frame-size", DefaultFrameBytes)!.Value);
}
