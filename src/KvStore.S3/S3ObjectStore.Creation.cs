using System.Net;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace KvStore.S3;

// Creates an object with a conditional write, "If-None-Match: *".
//
// The reply alone does not tell the outcome. If an answer is lost, the SDK repeats the request, and the server refuses
// the repetition because the first one succeeded. So the object has its content's hash as metadata, and is looked up.
//
// Some compatible servers ignore the condition, and some refuse it. For those, the key is listed just before the
// commit and looked up just after it. That misses only a rival whose commit overlaps with this one.
internal sealed partial class S3ObjectStore
{
    private const string HashMetadata = "kvstore-sha256";

    public async Task<bool> TryCreateAsync(string key, Stream content, CancellationToken cancellation)
    {
        content.Position = 0;
        var sha256 = Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation));
        return await UploadAsync(
            key, content, sha256, commit => CommitAndConfirmAsync(key, sha256, commit, cancellation), cancellation);
    }

    private static void Mark(MetadataCollection metadata, string? sha256)
    {
        if (sha256 is not null)
            metadata.Add(HashMetadata, sha256);
    }

    private static bool IsConditionFailed(IOException error) =>
        error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.PreconditionFailed };

    // If such an error has another cause, the request without the condition gets it again.
    private static bool MayRefuseCondition(IOException error) =>
        error.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotImplemented }
            or AmazonS3Exception { ErrorCode: "NotImplemented" or "InvalidArgument" or "InvalidRequest" };

    private async Task<bool> CommitAndConfirmAsync(
        string key, string sha256, Commit commit, CancellationToken cancellation)
    {
        if (await ExistsAsync(key, cancellation))
            return false;
        try
        {
            await CommitIfAbsentAsync(key, commit, cancellation);
        }
        catch (IOException error)
        {
            if (await FindHashAsync(key, cancellation) is { } found)
                return found == sha256;
            if (IsConditionFailed(error))
                return false;
            throw;
        }
        // A key that may only write cannot read the hash, and a server may drop metadata.
        var stored = await FindHashAsync(key, cancellation);
        return stored is null || stored == sha256;
    }

    private async Task CommitIfAbsentAsync(string key, Commit commit, CancellationToken cancellation)
    {
        try
        {
            await commit(ifNoneMatch: "*");
        }
        catch (IOException error) when (MayRefuseCondition(error))
        {
            if (await ExistsAsync(key, cancellation))
                throw;
            await commit(ifNoneMatch: null);
        }
    }

    private async Task<bool> ExistsAsync(string key, CancellationToken cancellation) =>
        (await ListAsync(key, cancellation)).Any(found => found.Key == key);

    // Null if the object is absent, is unreadable or has no hash.
    private async Task<string?> FindHashAsync(string key, CancellationToken cancellation)
    {
        // Not HEAD: its reply has the whole object's length, which BufferingClients would refuse.
        var request = new GetObjectRequest { BucketName = bucket, Key = root + key, ByteRange = new(0, 0) };
        try
        {
            using var found = await SendAsync("read", key, stop => Client.GetObjectAsync(request, stop), cancellation);
            return found.Metadata[HashMetadata];
        }
        catch (IOException)
        {
            return null;
        }
    }
}
