using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Shards;

/// <summary>One pin of a <see cref="ShardStatus"/>.</summary>
/// <param name="Pin">Its entry in the slot map.</param>
/// <param name="State">
/// <c>pinned</c>, <c>moving</c>, <c>removing</c>, or <c>scattered</c> after a cancellation has left its keys on several
/// groups.
/// </param>
/// <param name="Keys">Its keys.</param>
/// <param name="Bytes">Their memory, estimated from their share of the groups' keys.</param>
public sealed record PinStatus(Pin Pin, string State, long Keys, long Bytes);
