using Akka.Actor;
using KvStore.Client;

namespace KvStore.AkkaHosting;

/// <summary>
/// A message to or from the <see cref="KvStoreActor"/>, for local use only. A request that fails is answered with
/// <see cref="Status.Failure"/>, which has the client's exception and the request.
/// </summary>
public interface IKvStoreMessage : INoSerializationVerificationNeeded;

/// <summary>Reads a string. The answer is <see cref="KvGetResult"/>.</summary>
public sealed record KvGet(KvValue Key) : IKvStoreMessage;

/// <summary>The key's value, which is <see cref="KvValue.IsNull"/> if there is none.</summary>
public sealed record KvGetResult(KvValue Key, KvValue Value) : IKvStoreMessage;

/// <summary>Writes a string, with a time to live if one is given. The answer is <see cref="KvSetResult"/>.</summary>
public sealed record KvSet(KvValue Key, KvValue Value, TimeSpan? Expiry = null) : IKvStoreMessage;

/// <summary>The key was written at the client's consistency level.</summary>
public sealed record KvSetResult(KvValue Key) : IKvStoreMessage;

/// <summary>Deletes a key of any type. The answer is <see cref="KvDeleteResult"/>.</summary>
public sealed record KvDelete(KvValue Key) : IKvStoreMessage;

/// <summary>The key is gone.</summary>
public sealed record KvDeleteResult(KvValue Key, bool Existed) : IKvStoreMessage;

/// <summary>
/// Runs a command. The answer is <see cref="KvCommandResult"/>. A blocking command is refused, since a pop for an
/// <c>Ask</c> that has timed out would be lost.
/// </summary>
public sealed record KvCommand(params KvValue[] Words) : IKvStoreMessage;

/// <summary>A reply that is no error.</summary>
public sealed record KvCommandResult(KvCommand Command, Reply Reply) : IKvStoreMessage;

/// <summary>
/// Sends the subscriber a <see cref="KvPublished"/> for each message of the channel, until it stops or unsubscribes.
/// The answer is <see cref="KvSubscribed"/>. Give a slow subscriber a bounded mailbox, as messages accumulate there.
/// </summary>
public sealed record KvSubscribe(KvValue Channel, IActorRef Subscriber) : IKvStoreMessage;

/// <summary>The subscription is in force.</summary>
public sealed record KvSubscribed(KvValue Channel) : IKvStoreMessage;

/// <summary>A message of a channel. It is delivered at most once.</summary>
public sealed record KvPublished(KvValue Channel, KvValue Payload) : IKvStoreMessage;

/// <summary>Ends a subscription. The answer is <see cref="KvUnsubscribed"/>.</summary>
public sealed record KvUnsubscribe(KvValue Channel, IActorRef Subscriber) : IKvStoreMessage;

/// <summary>The subscription has ended. A subscriber gets this unasked if its node has stopped, or it failed.</summary>
public sealed record KvUnsubscribed(KvValue Channel, Exception? Cause = null) : IKvStoreMessage;
