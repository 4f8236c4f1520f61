namespace KvStore.Serving.Sessions;

/// <summary>A connection's change, such as a subscription, that peers must know before its replies leave.</summary>
public interface IAnnouncement
{
    /// <summary>True once they know it, or are no longer waited for.</summary>
    bool IsOver { get; }
}
