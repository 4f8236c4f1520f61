using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace KvStore.AkkaPersistence;

/// <summary>Configures Akka.Persistence to store its events and snapshots in KvStore.</summary>
public static class KvStorePersistence
{
    /// <summary>The journal's plugin id.</summary>
    public const string JournalPluginId = Defaults.JournalPath;

    /// <summary>The snapshot store's plugin id.</summary>
    public const string SnapshotPluginId = Defaults.SnapshotStorePath;

    /// <summary>Returns the plugins' default settings, as a fallback for plain HOCON.</summary>
    public static Config DefaultConfiguration() => Defaults.Config;

    /// <summary>Adds the journal, the snapshot store and the <see cref="KvStoreReadJournal"/>.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="connectionString">The servers. By default, the application's <c>KvClient</c> is used.</param>
    /// <param name="keyPrefix">The start of every key; <c>akka:</c> by default.</param>
    /// <param name="journal">Adds event adapters and health checks.</param>
    /// <param name="isDefaultPlugin">Whether actors that name no plugin use these.</param>
    public static AkkaConfigurationBuilder WithKvStorePersistence(
        this AkkaConfigurationBuilder builder,
        string? connectionString = null,
        string? keyPrefix = null,
        Action<AkkaPersistenceJournalBuilder>? journal = null,
        bool isDefaultPlugin = true)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var settings = Setting("connection-string", connectionString) + Setting("key-prefix", keyPrefix);
        return builder
            .WithJournalAndSnapshot(
                new Journal(isDefaultPlugin), new Snapshots(isDefaultPlugin), journal, configureSnapshot: null)
            .AddHocon($"{JournalPluginId} {{\n{settings}}}\n{SnapshotPluginId} {{\n{settings}}}", HoconAddMode.Prepend)
            .AddHocon(Defaults.Config, HoconAddMode.Append)
            .WithActors(static (system, _) => CheckAsync(system));
    }

    private static string Setting(string name, string? value) =>
        value is null ? "" : $"{name} = {JsonSerializer.Serialize(value)}\n";

    private static async Task CheckAsync(ActorSystem system)
    {
        using var store = new Store(system, system.Settings.Config.GetConfig(JournalPluginId));
        await store.CheckIfAvailableAsync().ConfigureAwait(false);
    }

    private sealed class Journal(bool isDefault) : JournalOptions(isDefault)
    {
        public override string Identifier { get; set; } = "kvstore";

        protected override Config InternalDefaultConfig => Defaults.Config.GetConfig(JournalPluginId);
    }

    private sealed class Snapshots(bool isDefault) : SnapshotOptions(isDefault)
    {
        public override string Identifier { get; set; } = "kvstore";

        protected override Config InternalDefaultConfig => Defaults.Config.GetConfig(SnapshotPluginId);
    }
}
