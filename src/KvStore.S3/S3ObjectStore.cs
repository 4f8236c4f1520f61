using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using KvStore.Backup.Storage;

namespace KvStore.S3;

/// <summary>A prefix in a bucket. The AWS SDK finds the credentials, the region and any custom endpoint.</summary>
/// <param name="bucket">The bucket's name.</param>
/// <param name="root">Empty, or ends with a slash.</param>
/// <param name="connect">Creates the SDK's client.</param>
/// <param name="time">The clock of the timeouts.</param>
[SuppressMessage("Security", "CA5351", Justification = "A bucket with Object Lock requires Content-MD5.")]
internal sealed partial class S3ObjectStore(
    string bucket, string root, Func<AmazonS3Client> connect, TimeProvider time) : IObjectStore
{
    /// <summary>Larger objects are uploaded in parts, one at a time. S3 needs at least 5 MiB.</summary>
    private const int PartBytes = 8 << 20;

    /// <summary>S3's limit.</summary>
    private const int MaxParts = 10_000;

    /// <summary>Bounds a request with its retries. The SDK would wait for a silent server forever.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>Joining the parts can take several minutes, during which S3 sends only blanks.</summary>
    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromMinutes(15);

    // A failure is not cached, because credentials may appear later.
    private readonly Lazy<AmazonS3Client> _client = new(connect, LazyThreadSafetyMode.PublicationOnly);

    public S3ObjectStore(string bucket, string root)
        : this(bucket, root, AwsClients.CreateS3, TimeProvider.System)
    {
    }

    /// <summary>Sends the request that makes an upload visible, with this header unless it is null.</summary>
    private delegate Task Commit(string? ifNoneMatch);

    public string Location => $"s3://{bucket}/{root}";

    private AmazonS3Client Client => _client.Value;

    public async Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = root + prefix };
        var found = new List<StoredObject>();
        do
        {
            var page = await SendAsync("list", prefix, stop => Client.ListObjectsV2Async(request, stop), cancellation);
            foreach (var listed in page.S3Objects ?? [])
                found.Add(new(listed.Key[root.Length..], listed.Size ?? 0));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
        return found;
    }

    public Task PutAsync(string key, Stream content, CancellationToken cancellation)
    {
        return UploadAsync(key, content, sha256: null, ReplaceAsync, cancellation);

        static async Task<bool> ReplaceAsync(Commit commit)
        {
            await commit(ifNoneMatch: null);
            return true;
        }
    }

    public Task ReadAsync(string key, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        return SendAsync("read", key, FillAsync, cancellation);

        async Task<int> FillAsync(CancellationToken stop)
        {
            var range = new ByteRange(offset, offset + buffer.Length - 1);
            var request = new GetObjectRequest { BucketName = bucket, Key = root + key, ByteRange = range };
            using var response = await Client.GetObjectAsync(request, stop);
            return await response.ResponseStream.ReadAtLeastAsync(buffer, buffer.Length, cancellationToken: stop);
        }
    }

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        SendAsync("delete", key, stop => Client.DeleteObjectAsync(bucket, root + key, stop), cancellation);

    public void Dispose()
    {
        if (_client.IsValueCreated)
            Client.Dispose();
    }

    // "finish" commits the upload, or decides not to. It returns whether the object is stored.
    private async Task<bool> UploadAsync(
        string key, Stream content, string? sha256, Func<Commit, Task<bool>> finish, CancellationToken cancellation)
    {
        content.Position = 0;
        if (content.Length > PartBytes)
            return await UploadInPartsAsync(key, content, sha256, finish, cancellation);
        var digest = await MD5.HashDataAsync(content, cancellation);
        return await finish(ifNoneMatch =>
        {
            content.Position = 0;
            var request = new PutObjectRequest
            {
                BucketName = bucket,
                Key = root + key,
                InputStream = content,
                MD5Digest = Convert.ToBase64String(digest),
                AutoCloseStream = false,
                UseChunkEncoding = false,
                IfNoneMatch = ifNoneMatch,
            };
            Mark(request.Metadata, sha256);
            return SendAsync("write", key, stop => Client.PutObjectAsync(request, stop), cancellation);
        });
    }

    private async Task<bool> UploadInPartsAsync(
        string key, Stream content, string? sha256, Func<Commit, Task<bool>> finish, CancellationToken cancellation)
    {
        var begin = new InitiateMultipartUploadRequest { BucketName = bucket, Key = root + key };
        Mark(begin.Metadata, sha256);
        var begun = await SendAsync(
            "write", key, stop => Client.InitiateMultipartUploadAsync(begin, stop), cancellation);
        var upload = new CompleteMultipartUploadRequest
        {
            BucketName = bucket, Key = root + key, UploadId = begun.UploadId, PartETags = [],
        };
        var isStored = false;
        try
        {
            var buffer = new byte[Math.Max(PartBytes, (content.Length / MaxParts) + 1)];
            for (var number = 1; content.Position < content.Length; number++)
            {
                var length = (int)Math.Min(buffer.Length, content.Length - content.Position);
                await content.ReadExactlyAsync(buffer.AsMemory(0, length), cancellation);
                var part = new UploadPartRequest
                {
                    BucketName = bucket,
                    Key = upload.Key,
                    UploadId = upload.UploadId,
                    PartNumber = number,
                    InputStream = new MemoryStream(buffer, 0, length),
                    MD5Digest = Convert.ToBase64String(MD5.HashData(buffer.AsSpan(0, length))),
                    UseChunkEncoding = false,
                };
                var sent = await SendAsync("write", key, stop => Client.UploadPartAsync(part, stop), cancellation);
                upload.PartETags.Add(new(number, sent.ETag));
            }
            isStored = await finish(CompleteAsync);
            return isStored;
        }
        finally
        {
            // The parts are invisible, but are billed until the upload is aborted.
            if (!isStored)
                await AbortAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task CompleteAsync(string? ifNoneMatch)
        {
            upload.IfNoneMatch = ifNoneMatch;
            return SendAsync(
                "write", key, stop => Client.CompleteMultipartUploadAsync(upload, stop), CompletionTimeout,
                cancellation);
        }

        Task AbortAsync() => SendAsync(
            "abort", key, stop => Client.AbortMultipartUploadAsync(bucket, upload.Key, upload.UploadId, stop),
            CancellationToken.None);
    }

    private Task<T> SendAsync<T>(
        string verb, string key, Func<CancellationToken, Task<T>> send, CancellationToken cancellation) =>
        SendAsync(verb, key, send, Timeout, cancellation);

    private async Task<T> SendAsync<T>(
        string verb, string key, Func<CancellationToken, Task<T>> send, TimeSpan limit, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await send(deadline.Token);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            throw new FileNotFoundException($"there is no file {Location}{key}", error);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            // The SDK's errors of configuration, credentials and transport have no common type.
            var reason = deadline.IsCancellationRequested ? $"no answer within {limit.Minutes} min" : error.Message;
            if (error is AmazonClientException { InnerException: { } cause })
                reason += $": {cause.Message}";
            throw new IOException($"cannot {verb} {Location}{key}: {reason}", error);
        }
    }
}
