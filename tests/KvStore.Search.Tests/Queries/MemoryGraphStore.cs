using KvStore.Search.Jobs;

namespace KvStore.Search.Tests.Queries;

/// <summary>The saved graphs of one node, which outlast its restarts.</summary>
internal sealed class MemoryGraphStore : IGraphStore
{
    public Dictionary<ulong, byte[]> Files { get; } = [];

    /// <summary>The reason for each file that was ignored.</summary>
    public List<string> Rejections { get; } = [];

    public int Loads { get; private set; }

    public int Saves { get; private set; }

    public void Read(ulong id, Action<Stream> read)
    {
        if (!Files.TryGetValue(id, out var bytes))
            return;
        try
        {
            read(new MemoryStream(bytes));
            Loads++;
        }
        catch (InvalidDataException error)
        {
            Rejections.Add(error.Message);
        }
    }

    public void Write(ulong id, long sizeBytes, Action<Stream> write)
    {
        var file = new MemoryStream();
        write(file);
        Files[id] = file.ToArray();
        Saves++;
    }

    public void Retain(IReadOnlySet<ulong> ids)
    {
        foreach (var id in Files.Keys.Except(ids).ToList())
            Files.Remove(id);
    }
}
