namespace KvStore.Actors.TestKit;

/// <summary>A message and its sender, as the TestKit keeps them.</summary>
/// <param name="Message">What was sent.</param>
/// <param name="Sender">Who sent it; null where there is no sender.</param>
internal readonly record struct Envelope(object Message, IActorRef? Sender);
