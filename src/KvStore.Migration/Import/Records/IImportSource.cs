namespace KvStore.Migration.Import.Records;

/// <summary>A file or a server that <c>kv import</c> reads keys from.</summary>
internal interface IImportSource : IDisposable
{
    /// <summary>
    /// True for a file, which is read once to check it and again to write it. False for a server, which is read once.
    /// </summary>
    bool CanReadTwice { get; }

    /// <summary>The progress of the current read, in the unit of <see cref="Total"/>: bytes or keys.</summary>
    long Position { get; }

    /// <summary>The position at the end, or 0 if it is unknown.</summary>
    long Total { get; }

    /// <summary>Gives the target's time, from which times to live count.</summary>
    void SetTime(long nowMs)
    {
    }

    /// <summary>
    /// Passes every record to <paramref name="sink"/>, from the start. Exceptions of the sink pass through unchanged.
    /// </summary>
    /// <exception cref="DamagedInputException">The input is not valid.</exception>
    Task ReadAsync(IRecordSink sink);
}
