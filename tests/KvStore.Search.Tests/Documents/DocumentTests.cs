using KvStore.Commands.Views;
using KvStore.Search.Documents;
using KvStore.Serving.Views;

namespace KvStore.Search.Tests.Documents;

/// <summary>A store in which the key <c>k</c> is read.</summary>
public abstract class DocumentTests : IDisposable
{
    private protected TestStore Store { get; } = new();

    private protected IKeyspace Keyspace => new ReplicaViews(Store.Replica).Databases[0];

    public void Dispose()
    {
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static IndexSchema Schema(string type = "Tag", string path = "a")
    {
        var field = Enum.TryParse<VectorType>(type, out var element)
            ? new Field(0, path, "f", FieldType.Vector) { Vector = new(IsHnsw: false, element, 2, Metric.L2) }
            : new Field(0, path, "f", Enum.Parse<FieldType>(type));
        return new("i", [field]) { IsJson = path.StartsWith('$') };
    }

    private protected void Run(string command) => Store.Resp(command.Split(' ')).ShouldNotStartWith("-");

    private protected Document Read(IndexSchema schema, Budget? budget = null) =>
        new DocumentReader(schema).Read(Keyspace, "k", budget ?? new());
}
