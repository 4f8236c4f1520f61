using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Client.Tests;

public sealed class KvConnectionTests
{
    [Fact]
    public async Task Replies_reach_those_who_asked_whatever_they_asked_at_once()
    {
        using var node = new FakeNode(static request => $":{request.Split(' ')[^1]}\r\n");
        await using var connection = await KvConnection.OpenAsync(node.Endpoint);
        var sums = await Task.WhenAll(Enumerable.Range(0, 5000).Select(i => connection.IncrementAsync("key", i)));
        sums.ShouldBe(Enumerable.Range(0, 5000).Select(static i => (long)i));
    }

    [Fact]
    public async Task A_caller_who_gives_up_leaves_the_replies_of_others_in_place()
    {
        using var node = new FakeNode(static request => request switch
        {
            "GET slow" => "",
            "GET next" => "$4\r\nslow\r\n$4\r\nnext\r\n",
            _ => "",
        });
        await using var connection = await KvConnection.OpenAsync(node.Endpoint);
        using var patience = new CancellationTokenSource();
        var slow = connection.GetAsync("slow", patience.Token);
        await patience.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => slow);
        ((string?)await connection.GetAsync("next")).ShouldBe("next");
    }

    [Fact]
    public async Task An_IPv4_address_is_reported_as_one()
    {
        using var node = new FakeNode(static _ => "");
        await using var connection = await KvConnection.OpenAsync(node.Endpoint with { Host = "localhost" });
        connection.Address.ShouldBe($"127.0.0.1:{node.Endpoint.Port}");
    }

    [IPv6Fact]
    public async Task The_next_address_of_a_host_is_tried_after_a_refusal()
    {
        // Bound, but not listening.
        using var refusing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        refusing.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)refusing.LocalEndPoint!).Port;
        using var listener = new TcpListener(IPAddress.IPv6Loopback, port);
        listener.Start();

        using var connection = await KvConnection.OpenAsync(new("localhost", port));

        connection.Address.ShouldBe($"[::1]:{port}");
    }

    [Fact]
    public async Task A_node_with_TLS_must_show_a_certificate_that_the_client_trusts()
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue);
        using var node = new FakeNode(static _ => "$5\r\nvalue\r\n", certificate);
        var options = new KvClientOptions { UseTls = true, ConnectTimeout = TimeSpan.FromSeconds(30) };
        await Should.ThrowAsync<KvConnectionException>(() => KvConnection.OpenAsync(node.Endpoint, options));

        options.CertificateCheck = (_, shown, _, _) => shown?.GetCertHashString() == certificate.GetCertHashString();
        await using var connection = await KvConnection.OpenAsync(node.Endpoint, options);
        ((string?)await connection.GetAsync("key")).ShouldBe("value");
    }

    [Fact]
    public async Task An_error_is_thrown_with_its_code()
    {
        using var node = new FakeNode(static _ => "-WRONGTYPE Operation against a hash\r\n");
        await using var connection = await KvConnection.OpenAsync(node.Endpoint);
        var error = await Should.ThrowAsync<KvErrorException>(() => connection.GetAsync("hash"));
        error.Code.ShouldBe("WRONGTYPE");
        error.Message.ShouldBe("WRONGTYPE Operation against a hash");
    }

    [Fact]
    public async Task Disposal_waits_for_the_replies_that_are_due()
    {
        var mayAnswer = new TaskCompletionSource();
        using var node = new FakeNode(_ =>
        {
            mayAnswer.Task.Wait(TimeSpan.FromSeconds(30));
            return "+OK\r\n";
        });
        var connection = await KvConnection.OpenAsync(node.Endpoint);
        var write = connection.SetAsync("key", "value");
        var disposal = connection.DisposeAsync().AsTask();
        disposal.IsCompleted.ShouldBeFalse();
        mayAnswer.SetResult();
        await disposal;
        (await write).ShouldBeTrue();
        await Should.ThrowAsync<KvConnectionException>(() => connection.GetAsync("key"));
    }

    [Fact]
    public async Task A_node_that_owes_a_reply_for_too_long_is_taken_for_lost()
    {
        using var node = new FakeNode(static _ => "");
        var time = new VirtualTime();
        var options = new KvClientOptions { Time = time, ReplyTimeout = TimeSpan.FromSeconds(8) };
        await using var connection = await KvConnection.OpenAsync(node.Endpoint, options);
        // The answer to the greeting is a sign of life, and has to have come before the time begins to pass.
        await connection.PingAsync();
        var write = connection.SetAsync("key", "value");
        await node.ReceivesAsync(1);
        time.Advance(TimeSpan.FromSeconds(7));
        write.IsCompleted.ShouldBeFalse();
        time.Advance(TimeSpan.FromSeconds(2));
        (await Should.ThrowAsync<KvReplyLostException>(() => write)).Message
            .ShouldBe($"no reply from {node.Endpoint} within 8 s; the command may have been executed");
    }

    [Fact]
    public async Task A_value_of_megabytes_comes_back_as_it_went()
    {
        var value = string.Join(' ', Enumerable.Range(0, 500_000));
        using var node = new FakeNode(request => request.StartsWith("SET ", StringComparison.Ordinal)
            ? $"${request.Length - 8}\r\n{request[8..]}\r\n"
            : "");
        await using var connection = await KvConnection.OpenAsync(node.Endpoint);
        var answer = await connection.ExecuteAsync("SET", "key", value);
        (answer.ToString() == value).ShouldBeTrue();
    }
}
