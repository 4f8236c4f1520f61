using System.Reflection;
using System.Runtime.CompilerServices;
using KvStore.Search.Indexing;

namespace KvStore.Search.Tests.Indexing;

/// <summary>Eviction relies on <see cref="DocumentIndex.Bytes"/>.</summary>
public sealed class IndexSizeTests
{
    private const int Documents = 3_000;

    private readonly Random _random = new(1);

    private readonly DocumentIndex _index = new(new("i", [
        new(0, "body", "body", FieldType.Text) { IsStemmed = false },
        new(1, "tag", "tag", FieldType.Tag),
        new(2, "number", "number", FieldType.Numeric),
    ]));

    [Theory]
    [InlineData(0, 0, 65, false)]
    [InlineData(0, 0, 65, true)]
    [InlineData(15, 200, 220, false)]
    [InlineData(15, 200, 220, true)]
    [InlineData(5, int.MaxValue, 420, false)]
    [InlineData(5, int.MaxValue, 420, true)]
    public void The_size_is_that_on_the_heap_and_follows_the_number_of_documents(
        int words, int vocabulary, int maxBytesEach, bool isRandom)
    {
        int[] keys = [.. Enumerable.Range(0, Documents)];
        _index.Apply([.. keys.Select(key => DocumentOf(key, words, vocabulary))]);
        var bytesEach = _index.Bytes / Documents;
        bytesEach.ShouldBeLessThan(maxBytesEach);
        if (isRandom)
            _random.Shuffle(keys);
        foreach (var (left, excess) in ((int, double)[])[(Documents, 1.02), (Documents / 2, 1.4), (Documents / 5, 1.8)])
        {
            _index.Apply([.. keys[..^left].Select(key => new Document($"doc:{key}", null))]);
            ((double)_index.Bytes / HeapBytes(_index, [])).ShouldBe(1, 0.03);
            ((double)_index.Bytes / left / bytesEach).ShouldBeLessThan(excess);
        }

        _index.Apply([.. keys.Select(key => new Document($"doc:{key}", null))]);
        HeapBytes(_index, []).ShouldBeLessThan(4_000);
    }

    // Other tests share the heap, so this measures the allocation of a copy of each object that the index owns.
    private static long HeapBytes(object? item, HashSet<object> seen)
    {
        if (item is null or string or IndexSchema or Field or IReadOnlySet<string> or Pointer)
            return 0;
        var type = item.GetType();
        if (type.IsPrimitive || (!type.IsValueType && !seen.Add(item)))
            return 0;
        var before = GC.GetAllocatedBytesForCurrentThread();
        GC.KeepAlive(type.IsValueType ? null : MemberwiseClone(item));
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        var parts = item is Array array
            ? (type.GetElementType()!.IsPrimitive ? [] : array.Cast<object?>())
            : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(field => !field.FieldType.IsPrimitive).Select(field => field.GetValue(item));
        return bytes + parts.Sum(part => HeapBytes(part, seen));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern object MemberwiseClone(object item);

    private Document DocumentOf(int key, int words, int vocabulary)
    {
        string[] body = [string.Join(' ', Enumerable.Range(0, words).Select(_ => $"{_random.Next(vocabulary):x}"))];
        (string[] tag, double[] number) = ([$"t{key % 20}"], [_random.Next(1_000_000)]);
        return new($"doc:{key}", [words == 0 ? default : new(body), new(tag), new(number)]);
    }
}
