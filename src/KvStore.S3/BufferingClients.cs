using Amazon.Runtime;
using Amazon.S3;

namespace KvStore.S3;

/// <summary>
/// Gives the SDK complete responses, on the thread pool. It reads bodies synchronously, and the server runs socket
/// completions inline, so it would otherwise block the thread that serves the process's sockets.
/// </summary>
internal sealed class BufferingClients : HttpClientFactory
{
    /// <summary>Several times the longest range that is read, or a page of a listing.</summary>
    private const int MaxResponseBytes = 64 << 20;

    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        var client = new HttpClient(new Handler());
        // S3ObjectStore has its own limits, and one is above HttpClient's 100 s.
        if (clientConfig is AmazonS3Config)
            client.Timeout = Timeout.InfiniteTimeSpan;
        return client;
    }

    private sealed class Handler() : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                var response = await base.SendAsync(request, cancellationToken);
                await response.Content.LoadIntoBufferAsync(MaxResponseBytes, cancellationToken);
                return response;
            }
            finally
            {
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
    }
}
