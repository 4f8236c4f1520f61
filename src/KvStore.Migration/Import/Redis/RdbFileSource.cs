using KvStore.Commands.Values.Rdb;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>A snapshot of Redis or Valkey, in a seekable file that the caller closes.</summary>
/// <param name="file">The snapshot.</param>
/// <param name="mapDeadline">Changes the deadline of each key and field that has one.</param>
internal sealed class RdbFileSource(Stream file, Func<long, long>? mapDeadline = null) : IImportSource
{
    private RdbInput? _input;

    /// <summary>True if it starts an append-only file, whose commands the caller reads.</summary>
    public bool IsPreamble { get; init; }

    /// <summary>The offset after the snapshot, once it has been read.</summary>
    public long End { get; private set; }

    public bool CanReadTwice => true;

    public long Position => _input?.Start ?? 0;

    public long Total { get; } = file.Length;

    public Task ReadAsync(IRecordSink sink)
    {
        Span<byte> header = stackalloc byte[RdbHeader.Size];
        file.Position = 0;
        var version = RdbHeader.Parse(header[..file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false)]);
        file.Position = 0;
        _input = new RdbInput(file);
        var cursor = new ByteCursor([], _input);
        cursor.Take(RdbHeader.Size);
        End = new RdbRecordReader(_input, version, sink, mapDeadline, IsPreamble).ReadToEnd(ref cursor, Total);
        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }
}
