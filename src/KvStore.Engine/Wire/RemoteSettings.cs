namespace KvStore.Engine.Wire;

/// <summary>Reads <c>akka.remote.dot-netty.tcp</c>.</summary>
internal static class RemoteSettings
{
    private const string Section = "akka.remote.dot-netty.tcp";

    /// <summary>Akka's port.</summary>
    private const int DefaultPort = 2552;

    /// <summary>Two such frames must fit into a buffer whose size is an int.</summary>
    private const int MaxFrameBytes = 512 * 1024 * 1024;

    // Akka.NET's defaults cannot be told from a user's choice, so they stand for this transport's own.
    private const int AkkaBufferBytes = 256_000;
    private static readonly TimeSpan AkkaConnectionTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Reads and checks it; what stands there says nothing of system and uid.</summary>
    /// <exception cref="ConfigurationException">A value is out of its range, or asks for what is not there.</exception>
    internal static TransportSettings Read(Config config, string system, int uid)
    {
        var defaults = new TransportSettings { System = system, Uid = uid };
        var tls = config.GetBoolean($"{Section}.enable-ssl") ? TlsSettings.Read(config) : null;
        var frame = config.GetByteSize($"{Section}.maximum-frame-size", defaults.MaxFrameBytes)!.Value;
        if (frame is < Frames.MinMaxFrameBytes or > MaxFrameBytes)
            throw new ConfigurationException(
                $"{Section}.maximum-frame-size is {frame}; use {Frames.MinMaxFrameBytes} to {MaxFrameBytes} bytes.");
        var message = config.GetByteSize($"{Section}.maximum-message-size", frame)!.Value;
        if (message < frame || message > MaxFrameBytes)
            throw new ConfigurationException(
                $"{Section}.maximum-message-size is {message}; it must be maximum-frame-size ({frame}) to {MaxFrameBytes} bytes.");
        var timeout = config.GetTimeSpan($"{Section}.connection-timeout", AkkaConnectionTimeout);
        if (timeout != AkkaConnectionTimeout && timeout.TotalMilliseconds is > 0 and <= int.MaxValue)
            defaults = defaults with { ConnectTimeout = timeout, DialTimeout = timeout };
        return defaults with
        {
            Socket = new()
            {
                NoDelay = config.GetBoolean($"{Section}.tcp-nodelay", @default: true),
                KeepAlive = config.GetBoolean($"{Section}.tcp-keepalive", @default: true),
                SendBufferBytes = BufferBytes(config, "send-buffer-size"),
                ReceiveBufferBytes = BufferBytes(config, "receive-buffer-size"),
            },
            Protocol = tls is null ? defaults.Protocol : TransportSettings.TlsProtocol,
            Tls = tls,
            Secret = ReadSecret(config),
            Password = TextOrNull(config, "hex-password") is { } password
                ? new(Convert.FromHexString(password), config.GetBoolean($"{Section}.require-password"))
                : null,
            Hostname = TextOrNull(config, "hostname") ?? defaults.Hostname,
            Port = Port(config, "port") ?? DefaultPort,
            PublicHostname = TextOrNull(config, "public-hostname"),
            // As on Akka.NET, 0 stands for the port that is bound.
            PublicPort = Port(config, "public-port") is { } port and not 0 ? port : null,
            MaxFrameBytes = (int)frame,
            MaxMessageBytes = (int)message,
        };
    }

    private static ClusterSecret? ReadSecret(Config config)
    {
        var accepted = TextOrNull(config, "accepted-secret") is { } text ? new ClusterSecret(text) : null;
        if (TextOrNull(config, "secret") is { } secret)
            return new ClusterSecret(secret) { Accepted = accepted };
        return accepted is null
            ? null
            : throw new ConfigurationException($"{Section}.accepted-secret needs {Section}.secret too.");
    }

    private static int? BufferBytes(Config config, string key) =>
        config.GetByteSize($"{Section}.{key}", 0) is { } bytes and > 0 and not AkkaBufferBytes
            ? (int)Math.Min(bytes, int.MaxValue)
            : null;

    private static string? TextOrNull(Config config, string key) =>
        config.GetString($"{Section}.{key}") is { Length: > 0 } text ? text : null;

    private static int? Port(Config config, string key)
    {
        if (!config.HasPath($"{Section}.{key}"))
            return null;
        var port = config.GetInt($"{Section}.{key}");
        return port is >= 0 and <= ushort.MaxValue
            ? port
            : throw new ConfigurationException($"{Section}.{key} is {port}; it must be 0 to {ushort.MaxValue}.");
    }
}
