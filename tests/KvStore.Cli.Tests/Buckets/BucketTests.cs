using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using KvStore.Client.Tests;
using KvStore.S3;

namespace KvStore.Cli.Tests.Buckets;

/// <summary>Each client is given its endpoint, region and credentials, so the SDK looks for none of them.</summary>
public sealed class BucketTests
{
    private const int TwoPartsBytes = 9 << 20;

    private readonly VirtualTime _time = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    [InlineData(TwoPartsBytes)]
    public async Task An_upload_reaches_a_bucket_with_Object_Lock(int bytes)
    {
        await using var bucket = new LockedBucket();

        await PutAsync(bucket, bytes);

        bucket.StoredBytes.ShouldBe(bytes);
    }

    [Fact]
    public async Task The_completion_of_an_upload_may_take_minutes()
    {
        await using var bucket = new LockedBucket { OnCompleting = () => _time.Advance(TimeSpan.FromMinutes(10)) };

        await PutAsync(bucket, TwoPartsBytes);

        // HttpClient has a limit of its own, on the real clock.
        using var client = Connect(bucket.Url);
        using var http = client.Config.HttpClientFactory.CreateHttpClient(client.Config);
        http.Timeout.ShouldBe(Timeout.InfiniteTimeSpan);
    }

    [Fact]
    public async Task A_completion_that_never_ends_fails()
    {
        await using var bucket = new LockedBucket { OnCompleting = () => _time.Advance(TimeSpan.FromHours(1)) };

        (await Should.ThrowAsync<IOException>(PutAsync(bucket, TwoPartsBytes))).Message.ShouldContain("no answer");
    }

    [Theory]
    [InlineData(null, "http://localhost:1/acme")]
    [InlineData("true", "http://localhost:1/acme")]
    [InlineData("false", "http://acme.localhost:1")]
    public void The_bucket_is_in_the_path_of_a_custom_endpoint_unless_that_is_turned_off(string? pathStyle, string url)
    {
        using var client = Connect("http://localhost:1", pathStyle);

        // This sends nothing.
        var chosen = client.DetermineServiceOperationEndpoint(new GetObjectRequest { BucketName = "acme", Key = "k" });

        chosen.URL.TrimEnd('/').ShouldBe(url);
    }

    internal static AmazonS3Client Connect(string url, string? pathStyle = null)
    {
        var config = new AmazonS3Config { ServiceURL = url };
        AwsClients.Configure(config, name => name switch
        {
            "AWS_REGION" => "eu-west-1",
            "AWS_S3_FORCE_PATH_STYLE" => pathStyle,
            _ => null,
        });
        return new(new BasicAWSCredentials("made-up-key", "made-up-secret"), config);
    }

    private async Task PutAsync(LockedBucket bucket, int bytes)
    {
        var content = new byte[bytes];
        new Random(1).NextBytes(content);
        using var store = new S3ObjectStore("acme", "", () => Connect(bucket.Url), _time);
        using var stream = new MemoryStream(content);
        await store.PutAsync("monday", stream, CancellationToken.None);
    }
}
