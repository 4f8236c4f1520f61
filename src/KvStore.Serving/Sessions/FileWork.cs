using KvStore.Commands.Sessions;

namespace KvStore.Serving.Sessions;

/// <summary>What a command does with a file, outside of the store's turn.</summary>
internal abstract class FileWork : IOutsideWork
{
    private volatile bool _isOver;

    /// <summary>Why it failed, in a sentence; null where it did not.</summary>
    public string? Error { get; private set; }

    public bool IsOver => _isOver;

    public TimeSpan Rest => TimeSpan.Zero;

    public void Run()
    {
        try
        {
            Work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            Error = e.Message;
        }
        _isOver = true;
    }

    /// <summary>
    /// Does it; what files throw, and what the reader of their contents does, is an answer to the client.
    /// </summary>
    protected abstract void Work();
}
