using System.Runtime.InteropServices;

namespace KvStore.Search.Tests.Indexing;

/// <summary>Documents with every type of field, from so few ASCII values that random queries find some.</summary>
internal sealed class RandomDocuments(Random random, int keys, int maxValues = 3)
{
    private static readonly string[] CommonWords = ["run", "Runs", "running", "runner", "pony", "ponies", "red", "the"];

    public static IndexSchema Schema { get; } = new("random", [
        new(0, "title", "title", FieldType.Text) { Weight = 2.5, IsSortable = true, IndexesEmpty = true },
        new(1, "body", "body", FieldType.Text) { IsStemmed = false, IndexesMissing = true },
        new(2, "tags", "tags", FieldType.Tag) { Separator = ',', IndexesEmpty = true, IndexesMissing = true },
        new(3, "code", "code", FieldType.Tag) { Separator = ';', IsCaseSensitive = true, IsSortable = true },
        new(4, "price", "price", FieldType.Numeric) { IndexesMissing = true },
        new(5, "rank", "rank", FieldType.Numeric) { IsIndexed = false, IsSortable = true },
        new(6, "place", "place", FieldType.Geo),
        new(7, "vector", "vector", FieldType.Vector) { Vector = new(false, VectorType.Float32, 2, Metric.L2) },
    ]);

    public Document Next() => new(Key(), [.. Schema.Fields.Select(Values)]) { Score = random.Next(1, 5) / 4.0 };

    public string Key() => $"doc:{random.Next(keys)}";

    public string Word() => random.Next(3) > 0 ? Pick(CommonWords) : new(random.GetItems<char>("bcdD", 3));

    public double Number() => random.Next(10) > 0
        ? random.Next(-40, 40) / 2.0
        : Pick([double.NegativeInfinity, double.NegativeZero, double.PositiveInfinity]);

    /// <summary>On either side of the date line.</summary>
    public Location Location() => new(Pick([-1, 1]) * (179.75 - random.Next(5)), random.Next(50, 60));

    public byte[] Vector() => MemoryMarshal.AsBytes<float>([random.Next(8), random.Next(8)]).ToArray();

    public T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    public T[] Some<T>(int min, int max, Func<T> next) =>
        [.. Enumerable.Range(0, random.Next(min, max + 1)).Select(_ => next())];

    private FieldValues Values(Field field) => random.Next(6) == 0 ? default : field.Type switch
    {
        FieldType.Text => Values(() => string.Join(Pick([" ", ", "]), Some(0, 6, Word))),
        FieldType.Tag => Values(() => string.Join(Pick([",", " , ", ";"]), Some(0, 2, Word))),
        FieldType.Numeric => Values(Number),
        FieldType.Geo => Values(Location),
        _ => Values(Vector),
    };

    private FieldValues Values<T>(Func<T> next) => new(Some(1, maxValues, next));
}
