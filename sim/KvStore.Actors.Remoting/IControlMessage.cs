namespace KvStore.Actors.Remoting;

/// <summary>
/// Marks what the engine's own actors say to those of other nodes. It goes on the control channel, and its loss is
/// nothing to log: all of it is repeated.
/// </summary>
internal interface IControlMessage : IDeadLetterSuppression
{
    /// <summary>The node that says it. Each speaks for itself alone.</summary>
    Address Speaker { get; }
}
