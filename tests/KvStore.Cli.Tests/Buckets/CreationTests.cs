using System.Security.Cryptography;
using KvStore.Client.Tests;
using KvStore.S3;

namespace KvStore.Cli.Tests.Buckets;

/// <summary>A backup's object is created once, and its writer learns whether it was.</summary>
public sealed class CreationTests
{
    private const int OnePut = 1000;
    private const int TwoParts = (8 << 20) + 1;

    [Theory]
    [InlineData(OnePut, Condition.Honoured)]
    [InlineData(OnePut, Condition.Ignored)]
    [InlineData(OnePut, Condition.Refused)]
    [InlineData(TwoParts, Condition.Honoured)]
    [InlineData(TwoParts, Condition.Refused)]
    public async Task An_upload_whose_answer_is_lost_succeeds(int bytes, Condition condition)
    {
        await using var bucket = new ContendedBucket { Condition = condition, LosesAnswer = true };

        (await TryCreateAsync(bucket, bytes)).ShouldBeTrue();

        bucket.StoredHash.ShouldBe(Convert.ToHexStringLower(SHA256.HashData(new byte[bytes])));
    }

    [Theory]
    [InlineData(OnePut, Condition.Honoured, Rival.JustBeforeCommit)]
    [InlineData(TwoParts, Condition.Honoured, Rival.JustBeforeCommit)]
    [InlineData(OnePut, Condition.Refused, Rival.JustBeforeCommit)]
    [InlineData(TwoParts, Condition.Ignored, Rival.DuringUpload)]
    [InlineData(OnePut, Condition.Ignored, Rival.JustAfterCommit)]
    public async Task An_upload_that_loses_to_another_reports_it(int bytes, Condition condition, Rival rival)
    {
        await using var bucket = new ContendedBucket { Condition = condition, Rival = rival };

        (await TryCreateAsync(bucket, bytes)).ShouldBeFalse();

        (bucket.StoredHash, bucket.HasParts).ShouldBe((ContendedBucket.RivalHash, false));
    }

    [Theory]
    [InlineData(Rival.Never, true)]
    [InlineData(Rival.JustBeforeCommit, false)]
    public async Task A_key_that_may_not_read_learns_the_outcome_from_the_answer(Rival rival, bool isCreated)
    {
        await using var bucket = new ContendedBucket { DeniesReads = true, Rival = rival };

        (await TryCreateAsync(bucket, OnePut)).ShouldBe(isCreated);
    }

    [Fact]
    public async Task A_refused_upload_fails_with_the_server_s_reason_and_leaves_no_parts()
    {
        await using var bucket = new ContendedBucket { DeniesCommits = true };

        var error = await Should.ThrowAsync<IOException>(TryCreateAsync(bucket, TwoParts));

        error.Message.ShouldBe("cannot write s3://acme/monday: AccessDenied");
        (bucket.StoredHash, bucket.HasParts).ShouldBe((null, false));
    }

    private static async Task<bool> TryCreateAsync(ContendedBucket bucket, int bytes)
    {
        using var store = new S3ObjectStore("acme", "", () => BucketTests.Connect(bucket.Url), new VirtualTime());
        using var stream = new MemoryStream(new byte[bytes]);
        return await store.TryCreateAsync("monday", stream, CancellationToken.None);
    }
}
