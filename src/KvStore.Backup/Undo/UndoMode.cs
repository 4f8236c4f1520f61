namespace KvStore.Backup.Undo;

/// <summary>How far a restore to a moment goes. Each mode includes the one before it.</summary>
public enum UndoMode
{
    /// <summary>Brings back the keys that were deleted after the moment.</summary>
    Missing,

    /// <summary>Also overwrites the keys that were changed.</summary>
    Merge,

    /// <summary>Also deletes the keys that were created.</summary>
    Replace,
}
