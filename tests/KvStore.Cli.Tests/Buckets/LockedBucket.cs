using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace KvStore.Cli.Tests.Buckets;

/// <summary>A bucket on loopback that, like one with Object Lock, refuses an upload without its MD5.</summary>
[SuppressMessage("Security", "CA5351", Justification = "S3 defines this checksum.")]
internal sealed class LockedBucket : IAsyncDisposable
{
    private readonly BucketServer _server;

    public LockedBucket() => _server = new(Answer);

    public string Url => _server.Url;

    public long StoredBytes { get; private set; }

    /// <summary>Runs between the head and the body of the reply that completes a multipart upload.</summary>
    public Action OnCompleting { get; init; } = static () => { };

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private BucketReply Answer(BucketRequest request)
    {
        if (request.Method == "POST")
            return BucketReply.Upload with { BeforeBody = request.Has("uploadId=") ? OnCompleting : null };
        if (request.Method != "PUT")
            return new();
        if (request.Headers.GetValueOrDefault("Content-MD5") != Convert.ToBase64String(MD5.HashData(request.Body)))
            return BucketReply.Error(400, "InvalidRequest");
        StoredBytes += request.Body.Length;
        return new();
    }
}
