using Akka.Hosting;

namespace KvStore.AkkaCoordination;

/// <summary>Adds <see cref="KvStoreLease"/> to Akka.Hosting.</summary>
public static class KvStoreLeaseExtensions
{
    /// <summary>Adds the lease, by default on the <c>KvClient</c> in the application's services.</summary>
    public static AkkaConfigurationBuilder WithKvStoreLease(
        this AkkaConfigurationBuilder builder, Action<KvStoreLeaseOption>? configure = null)
    {
        var option = new KvStoreLeaseOption();
        configure?.Invoke(option);
        return builder.WithKvStoreLease(option);
    }

    /// <summary>Adds the lease on the nodes of a connection string.</summary>
    public static AkkaConfigurationBuilder WithKvStoreLease(
        this AkkaConfigurationBuilder builder, string connectionString)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        return builder.WithKvStoreLease(new KvStoreLeaseOption { ConnectionString = connectionString });
    }

    /// <summary>Adds the lease with these settings.</summary>
    public static AkkaConfigurationBuilder WithKvStoreLease(
        this AkkaConfigurationBuilder builder, KvStoreLeaseOption option)
    {
        ArgumentNullException.ThrowIfNull(option);
        option.Apply(builder);
        return builder;
    }
}
