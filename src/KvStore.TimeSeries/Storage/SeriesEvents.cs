using KvStore.Commands.Views;

namespace KvStore.TimeSeries.Storage;

/// <summary>The keyspace events of series.</summary>
internal static class SeriesEvents
{
    public static KeyEvent Added => Named("ts.add");

    public static KeyEvent Named(string name) => new(KeyspaceEventClasses.Modules, name);
}
