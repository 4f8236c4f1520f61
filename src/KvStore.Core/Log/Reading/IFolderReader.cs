namespace KvStore.Core.Log.Reading;

/// <summary>Reads the records of a data folder in their order, and goes on after damage.</summary>
public interface IFolderReader : IDisposable
{
    /// <summary>How often data was skipped so far. While this is 0, the records are a prefix of the history.</summary>
    int Gaps { get; }

    /// <summary>Goes on for about <paramref name="byteBudget"/> bytes; true after the last record.</summary>
    /// <exception cref="CorruptLogException">A file is another replica's, or a newer release's.</exception>
    /// <exception cref="IOException">A file can't be read.</exception>
    bool Step(int byteBudget, ILogSink sink);
}
