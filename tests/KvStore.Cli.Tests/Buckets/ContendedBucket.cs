namespace KvStore.Cli.Tests.Buckets;

/// <summary>What a server does with <c>If-None-Match</c>.</summary>
public enum Condition
{
    Honoured,
    Ignored,
    Refused,
}

/// <summary>When another writer stores its object under the same key.</summary>
public enum Rival
{
    Never,
    DuringUpload,
    JustBeforeCommit,
    JustAfterCommit,
}

/// <summary>A bucket on loopback with the one key <c>monday</c>, another writer, and answers that get lost.</summary>
internal sealed class ContendedBucket : IAsyncDisposable
{
    public const string RivalHash = "the rival's";

    private const string HashHeader = "x-amz-meta-kvstore-sha256";

    private readonly BucketServer _server;
    private string? _uploadHash;
    private bool _hasLostAnswer;

    public ContendedBucket() => _server = new(Answer);

    public string Url => _server.Url;

    public Condition Condition { get; init; }

    public Rival Rival { get; init; }

    /// <summary>Whether the answer to the first successful commit is lost.</summary>
    public bool LosesAnswer { get; init; }

    public bool DeniesReads { get; init; }

    public bool DeniesCommits { get; init; }

    /// <summary>The metadata of the stored object; null if there is none.</summary>
    public string? StoredHash { get; private set; }

    public bool HasParts => _uploadHash is not null;

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private BucketReply? Answer(BucketRequest request)
    {
        Admit(Rival.DuringUpload);
        switch (request.Method)
        {
            case "GET":
                return request.Has("list-type=") ? List() : Read();
            case "DELETE":
                _uploadHash = null;
                return new(Status: "204 No Content");
            case "PUT":
                return request.Has("partNumber=") ? new() : Commit(request, request.Headers[HashHeader]);
            case "POST" when request.Has("uploadId="):
                return _uploadHash is null ? BucketReply.Error(404, "NoSuchUpload") : Commit(request, _uploadHash);
            default:
                _uploadHash = request.Headers[HashHeader];
                return BucketReply.Upload;
        }
    }

    private BucketReply List() =>
        new($"<Result>{(StoredHash is null ? "" : "<Contents><Key>monday</Key><Size>1</Size></Contents>")}</Result>");

    private BucketReply Read()
    {
        if (DeniesReads)
            return BucketReply.Error(403, "AccessDenied");
        if (StoredHash is null)
            return BucketReply.Error(404, "NoSuchKey");
        return new("x", "206 Partial Content") { Headers = $"{HashHeader}: {StoredHash}\r\n" };
    }

    private BucketReply? Commit(BucketRequest request, string hash)
    {
        Admit(Rival.JustBeforeCommit);
        var isConditional = request.Headers.GetValueOrDefault("If-None-Match") == "*";
        if (DeniesCommits)
            return BucketReply.Error(403, "AccessDenied");
        if (isConditional && Condition == Condition.Refused)
            return BucketReply.Error(501, "NotImplemented");
        if (isConditional && Condition == Condition.Honoured && StoredHash is not null)
            return BucketReply.Error(412, "PreconditionFailed");
        (StoredHash, _uploadHash) = (hash, null);
        Admit(Rival.JustAfterCommit);
        if (!LosesAnswer || _hasLostAnswer)
            return request.Method == "POST" ? BucketReply.Upload : new();
        _hasLostAnswer = true;
        return null;
    }

    private void Admit(Rival moment)
    {
        if (Rival == moment)
            StoredHash = RivalHash;
    }
}
