using System.Globalization;
using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;

namespace KvStore.AkkaCoordination;

/// <summary>
/// The lease's settings for <c>WithKvStoreLease</c>, and the <c>LeaseImplementation</c> of a resolver, singleton or
/// shard region. A property that is null leaves its HOCON setting as it is.
/// </summary>
public sealed class KvStoreLeaseOption : LeaseOptionBase
{
    /// <summary>The store's nodes. By default the lease uses the application's <c>KvClient</c>.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>The text before the lease's name in its key; <c>akka:lease:</c> by default.</summary>
    public string? KeyPrefix { get; set; }

    /// <summary>How long others wait for a dead holder: 1 s to 1 day, and 120 s by default.</summary>
    public TimeSpan? HeartbeatTimeout { get; set; }

    /// <summary>The time between renewals; a tenth of <see cref="HeartbeatTimeout"/> by default.</summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>How long an acquisition or a release may take; 5 s by default.</summary>
    public TimeSpan? LeaseOperationTimeout { get; set; }

    /// <inheritdoc/>
    public override string ConfigPath => KvStoreLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(KvStoreLease);

    /// <inheritdoc/>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        (string Name, string? Value)[] settings =
        [
            ("lease-class", Class.AssemblyQualifiedName),
            ("connection-string", ConnectionString),
            ("key-prefix", KeyPrefix),
            ("heartbeat-timeout", Format(HeartbeatTimeout)),
            ("heartbeat-interval", Format(HeartbeatInterval ?? (HeartbeatTimeout / 10))),
            ("lease-operation-timeout", Format(LeaseOperationTimeout)),
        ];
        var lines = settings.Where(static s => s.Value is not null).Select(static s => $"{s.Name} = {Quote(s.Value!)}");
        builder.AddHocon($"{ConfigPath} {{\n{string.Join('\n', lines)}\n}}", HoconAddMode.Prepend);
    }

    private static string? Format(TimeSpan? time) =>
        time?.TotalMilliseconds.ToString("0'ms'", CultureInfo.InvariantCulture);

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
