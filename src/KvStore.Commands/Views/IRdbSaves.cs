using KvStore.Commands.Views.Health;

namespace KvStore.Commands.Views;

/// <summary>The saves of a node's RDB file so far.</summary>
/// <param name="SavedAtMs">When the file was last completed, in Unix milliseconds; before that, the start.</param>
public sealed record RdbState(long SavedAtMs)
{
    /// <summary>True from a client's request until a save that began after it has ended.</summary>
    public bool IsRequested { get; init; }

    /// <summary>When the running save began, in Unix milliseconds; null if there is none.</summary>
    public long? RunningSinceMs { get; init; }

    /// <summary>How many saves have ended, with or without success.</summary>
    public long Completed { get; init; }

    /// <summary>Why the last one failed; null if it did not.</summary>
    public string? Failure { get; init; }

    /// <summary>How long it took, in milliseconds; null before the first.</summary>
    public long? LastMs { get; init; }

    /// <summary>The replica's count of changes when the last successful one began.</summary>
    public long SavedChanges { get; init; }
}

/// <summary>Saves the database as Redis's RDB file, on other threads. Any thread may call it.</summary>
public interface IRdbSaves
{
    /// <summary>The saves so far.</summary>
    RdbState State { get; }

    /// <summary>Pairs of seconds and changes, as in Redis's directive <c>save</c>.</summary>
    string SavePoints { get; set; }

    /// <summary>SHUTDOWN's choice between SAVE and NOSAVE; null without one.</summary>
    bool? SavesAtStop { get; set; }

    /// <summary>The replica's count of changes, which the store keeps current.</summary>
    long Changes { get; set; }

    /// <summary>How many saves of a <c>SHUTDOWN SAVE</c> have failed.</summary>
    long FailedShutdowns { get; }

    /// <summary>The problems of the file and its folder.</summary>
    IReadOnlyList<Concern> Concerns { get; }

    /// <summary>Asks for a save. <see cref="RdbState.Completed"/> next grows when that has ended.</summary>
    void Request();

    /// <summary>Asks for a save, and calls <paramref name="stopNode"/> only if that succeeds.</summary>
    void RequestShutdown(Action stopNode);

    /// <summary>Notes that a Redis at this address has tried to replicate the node.</summary>
    void NoteReplica(string address);
}
