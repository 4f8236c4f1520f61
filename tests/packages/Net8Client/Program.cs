using KvStore.Client;

// Arguments: a connection string, and the thumbprint of the node's certificate.
var options = KvClientOptions.Parse(args[0]);
options.CertificateCheck = (_, certificate, _, errors) => certificate.GetCertHashString() == args[1]
    && !errors.HasFlag(System.Net.Security.SslPolicyErrors.RemoteCertificateNameMismatch);
await using var kv = new KvClient(options);
await kv.DeleteAsync("count");

var counts = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => kv.IncrementAsync("count")));

await kv.JsonSetValueAsync("pet", "$", new { Kind = "cat" });
var kind = await kv.JsonGetValueAsync<string>("pet", "$.Kind");
var upper = await kv.EvaluateAsync(new("return ARGV[1]:upper()"), [], [kind]);

var job = kv.ListWaitPopAsync(["jobs"], TimeSpan.FromMinutes(1));
await using var transaction = kv.CreateTransaction();
_ = transaction.ListPushAsync("jobs", "feed");
await transaction.CommitAsync();

await using var news = await kv.SubscribeAsync("news");
await kv.PublishAsync("news", (await job).Value.Element);
await foreach (var message in news)
{
    Console.WriteLine($".NET {Environment.Version.Major}: {counts.Max()} {upper} {message.Payload}");
    break;
}
