using KvStore.Commands.Views;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests;

/// <summary>A snapshot that ends when the test says so; keeps what it was asked to do.</summary>
internal sealed class TestSnapshots : ISnapshots
{
    public List<string> Requests { get; } = [];

    public string? Refusal { get; set; }

    public bool IsRunning { get; set; }

    public Action? OnCompleted { get; set; }

    public long Completed
    {
        get
        {
            OnCompleted?.Invoke();
            return field;
        }

        set;
    }

    public string? Failure { get; set; }

    public long LastSavedAtMs { get; set; } = TestStore.StartMs;

    public PersistenceInfo Persistence { get; set; } = new();

    public string? Start()
    {
        IsRunning = Refusal is null;
        Requests.Add("snapshot");
        return Refusal;
    }

    /// <summary>Ends the snapshot that is being written.</summary>
    public void End(string? failure = null)
    {
        IsRunning = false;
        Completed++;
        Failure = failure;
    }
}
