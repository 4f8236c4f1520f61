using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using KvStore.Node.Gateway;

namespace KvStore.Node.Tests.Gateway;

/// <summary>The reader and writer of a TLS connection. The tests decide how the client's records arrive.</summary>
public sealed class TlsPipeTests : IDisposable
{
    private readonly Pipe _fromClient = NewPipe();
    private readonly Pipe _toServer = NewPipe();
    private readonly Pipe _toClient = NewPipe();
    private readonly SslStream _client;
    private readonly SslStream _server;
    private readonly TlsReader _reader;
    private readonly TlsWriter _writer;

    public TlsPipeTests()
    {
        var records = new TlsRecordStream(new Ends(_toServer.Reader, _toClient.Writer));
        _client = new SslStream(new TlsRecordStream(new Ends(_toClient.Reader, _fromClient.Writer)));
        _server = new SslStream(records);
        _reader = new TlsReader(_server, records);
        _writer = new TlsWriter(_server, records.Output);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(31)]
    [InlineData(20_000)]
    [InlineData(int.MaxValue)]
    public async Task All_plaintext_is_read_without_further_input_however_records_are_split(int pieceBytes)
    {
        await ConnectAsync();
        var longText = new string('f', pieceBytes < 100 ? 300 : 100_000);
        string[][] rounds = [["a"], ["b", "cc", "ddd"], ["e"], [longText, "g"], ["h"]];
        foreach (var texts in rounds)
        {
            var expected = string.Concat(texts);
            var reading = ReadAsync(expected.Length);
            foreach (var piece in (await EncryptAsync(texts)).Chunk(pieceBytes))
                await _toServer.Writer.WriteAsync(piece);
            (await reading.WaitAsync(NodeFixture.Patience)).ShouldBe(expected);
        }
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 3)]
    [InlineData(1, 10)]
    [InlineData(2, 0)]
    [InlineData(2, 10)]
    public async Task A_cancelled_read_loses_nothing(int earlierRecords, int arrivedBytes)
    {
        await ConnectAsync();
        await _toServer.Writer.WriteAsync(await EncryptAsync([.. Enumerable.Repeat("a", earlierRecords)]));
        await ReadAsync(earlierRecords);
        var record = await EncryptAsync("next");
        await _toServer.Writer.WriteAsync(record.AsMemory(0, arrivedBytes));

        var pending = _reader.ReadAsync().AsTask();
        _reader.CancelPendingRead();
        var read = await pending.WaitAsync(NodeFixture.Patience);
        (read.IsCanceled, read.IsCompleted, read.Buffer.Length).ShouldBe((true, false, 0L));
        _reader.AdvanceTo(read.Buffer.End);

        await _toServer.Writer.WriteAsync(record.AsMemory(arrivedBytes));
        (await ReadAsync(4).WaitAsync(NodeFixture.Patience)).ShouldBe("next");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_subscriber_whose_every_read_is_cancelled_still_gets_its_input(int earlierRecords)
    {
        await ConnectAsync();
        await _toServer.Writer.WriteAsync(await EncryptAsync([.. Enumerable.Repeat("a", earlierRecords)]));
        await ReadAsync(earlierRecords);
        await _toServer.Writer.WriteAsync(await EncryptAsync("next"));

        var reads = new List<string>();
        for (var i = 0; i < 3; i++)
        {
            // The third read must report the cancellation that the second has put off.
            if (i < 2)
                _reader.CancelPendingRead();
            var read = await _reader.ReadAsync().AsTask().WaitAsync(NodeFixture.Patience);
            reads.Add(read.IsCanceled ? "cancelled" : Encoding.ASCII.GetString(read.Buffer));
            _reader.AdvanceTo(read.Buffer.End);
        }
        reads.ShouldBe(["cancelled", "next", "cancelled"]);
    }

    [Fact]
    public async Task A_close_notification_that_arrives_with_the_last_request_ends_the_input()
    {
        await ConnectAsync();
        await _client.WriteAsync("last"u8.ToArray());
        await _client.ShutdownAsync();
        await _toServer.Writer.WriteAsync(await TakeFromClientAsync());
        (await ReadAsync(4)).ShouldBe("last");
        (await _reader.ReadAsync().AsTask().WaitAsync(NodeFixture.Patience)).IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public async Task A_damaged_record_fails_the_read()
    {
        await ConnectAsync();
        var record = await EncryptAsync("text");
        record[^1] ^= 1;
        await _toServer.Writer.WriteAsync(record);
        await Should.ThrowAsync<IOException>(() => ReadAsync(4));
    }

    [Fact]
    public async Task A_long_reply_arrives_whole_and_its_flush_waits_for_the_client()
    {
        await ConnectAsync();
        var reply = Enumerable.Range(0, 1_000_000).Select(static i => (byte)(i % 251)).ToArray();
        _writer.Write(reply);
        var flush = _writer.FlushAsync().AsTask();
        flush.IsCompleted.ShouldBeFalse();
        var received = new byte[reply.Length];
        await _client.ReadExactlyAsync(received).AsTask().WaitAsync(NodeFixture.Patience);
        received.AsSpan().SequenceEqual(reply).ShouldBeTrue();
        (await flush.WaitAsync(NodeFixture.Patience)).IsCompleted.ShouldBeFalse();
    }

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    // Inline, so that the reader sees each piece by itself.
    private static Pipe NewPipe() => new(new PipeOptions(
        readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 500_000, useSynchronizationContext: false));

    private async Task ConnectAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        using var created = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        using var certificate = X509CertificateLoader.LoadPkcs12(created.Export(X509ContentType.Pfx), password: null);
        var relay = RelayAsync();
        await Task.WhenAll(
            _server.AuthenticateAsServerAsync(certificate),
            _client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown),
            })).WaitAsync(NodeFixture.Patience);
        _fromClient.Reader.CancelPendingRead();
        await relay;
    }

    private async Task RelayAsync()
    {
        while (await TakeFromClientAsync() is { Length: > 0 } bytes)
            await _toServer.Writer.WriteAsync(bytes);
    }

    private async Task<byte[]> TakeFromClientAsync()
    {
        var read = await _fromClient.Reader.ReadAsync();
        var bytes = read.Buffer.ToArray();
        _fromClient.Reader.AdvanceTo(read.Buffer.End);
        return bytes;
    }

    // At least one record for each text.
    private async Task<byte[]> EncryptAsync(params string[] texts)
    {
        foreach (var text in texts)
            await _client.WriteAsync(Encoding.ASCII.GetBytes(text));
        return await TakeFromClientAsync();
    }

    private async Task<string> ReadAsync(int length)
    {
        var text = new StringBuilder();
        while (text.Length < length)
        {
            var read = await _reader.ReadAsync().ConfigureAwait(false);
            read.IsCompleted.ShouldBeFalse();
            text.Append(Encoding.ASCII.GetString(read.Buffer));
            _reader.AdvanceTo(read.Buffer.End);
        }
        return text.ToString();
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
