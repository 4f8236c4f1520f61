using System.IO.Compression;
using System.Numerics.Tensors;

namespace KvStore.Bench.Loads;

/// <summary>The images of Debian's dataset-fashion-mnist, as vectors of length one.</summary>
internal static class Images
{
    public const string Folder = "/usr/share/datasets/fashion-mnist";
    public const int Dimensions = Side * Side;

    private const int Side = 28;
    private const int HeaderBytes = 16;

    /// <summary>Reads the first images of the set "train" or "t10k".</summary>
    public static float[][] Read(string set, int count)
    {
        using var file = new GZipStream(
            File.OpenRead($"{Folder}/{set}-images-idx3-ubyte.gz"), CompressionMode.Decompress);
        file.ReadExactly(new byte[HeaderBytes]);
        var (pixels, images) = (new byte[Dimensions], new List<float[]>());
        while (images.Count < count && file.ReadAtLeast(pixels, Dimensions, throwOnEndOfStream: false) > 0)
        {
            var image = Array.ConvertAll(pixels, static pixel => (float)pixel);
            TensorPrimitives.Divide(image, TensorPrimitives.Norm(image), image);
            images.Add(image);
        }
        return [.. images];
    }

    public static float[] Mirror(float[] image) => [.. image.Chunk(Side).SelectMany(Enumerable.Reverse)];

    /// <summary>The numbers of each query's nearest images by the cosine, from a scan.</summary>
    public static int[][] Nearest(float[][] images, float[][] queries, int count)
    {
        var best = Array.ConvertAll(queries, static _ => new PriorityQueue<int, float>());
        // In this order the queries stay in the cache.
        for (var image = 0; image < images.Length; image++)
        {
            for (var query = 0; query < queries.Length; query++)
            {
                var cosine = TensorPrimitives.Dot(images[image], queries[query]);
                if (image < count)
                    best[query].Enqueue(image, cosine);
                else
                    best[query].EnqueueDequeue(image, cosine);
            }
        }
        return Array.ConvertAll(best, static heap => heap.UnorderedItems.Select(static item => item.Element).ToArray());
    }
}
