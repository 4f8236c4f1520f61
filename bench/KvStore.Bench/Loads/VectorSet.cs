using System.Runtime.InteropServices;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Loads;

/// <summary>
/// Images in a vector set of Redis, or in indexed hashes of KvStore. Both graphs have M 16 and are built with EF 200.
/// </summary>
internal sealed record VectorSet(Server Server)
{
    public const int Hits = 10;

    private const string Key = "images";

    public bool IsRedis => Server.Name.Contains(Peer.Redis.Name, StringComparison.Ordinal);

    public async Task CreateAsync(float[][] images)
    {
        if (!IsRedis)
        {
            await SearchIndex.CreateAsync(
                Server, $"v VECTOR HNSW 6 TYPE FLOAT32 DIM {Images.Dimensions} DISTANCE_METRIC COSINE");
        }
        await WriteAsync(images.Index());
    }

    public async Task WriteAsync(IEnumerable<(int Number, float[] Vector)> images)
    {
        await QueryLoad.SendAsync(Server, images.Select(image => QueryLoad.Encode(IsRedis
            ? ["VADD", Key, "FP32", Blob(image.Vector), image.Number, "NOQUANT"]
            : ["HSET", image.Number, "v", Blob(image.Vector)])));
        if (!IsRedis)
            await SearchIndex.AwaitCurrentAsync(Server);
    }

    public KvValue[] Query(float[] vector, int ef) => IsRedis
        ? ["VSIM", Key, "FP32", Blob(vector), "COUNT", Hits, "EF", ef]
        :
        [
            "FT.SEARCH", SearchIndex.Name, $"*=>[KNN {Hits} @v $q EF_RUNTIME {ef}]", "NOCONTENT",
            "PARAMS", 2, "q", Blob(vector), "DIALECT", 2,
        ];

    /// <summary>The percentage of the true neighbours that it finds.</summary>
    public async Task<double> RecallAsync(float[][] queries, int[][] truth, int ef)
    {
        await using var client = new KvClient($"127.0.0.1:{Server.Port}");
        var found = 0;
        foreach (var (query, nearest) in queries.Zip(truth))
        {
            var reply = await client.ExecuteAsync(Query(query, ef));
            var names = reply.Find("results")?.Items.Select(static hit => hit.Find("id")!)
                ?? reply.Items.Skip(IsRedis ? 0 : 1);
            found += names.Select(static name => (int)(long)name.Value).Intersect(nearest).Count();
        }
        return 100d * found / Hits / queries.Length;
    }

    /// <summary>The server's own count of the memory of the vectors and their graph.</summary>
    public async Task<double> IndexBytesAsync() => IsRedis
        ? await Resp.NumberAsync(Server.Port, "used_memory_dataset")
        : (double)(await SearchIndex.AwaitCurrentAsync(Server)).Find("total_index_memory_sz_mb")!.Value * (1 << 20);

    private static byte[] Blob(float[] vector) => [.. MemoryMarshal.AsBytes(vector.AsSpan())];
}
