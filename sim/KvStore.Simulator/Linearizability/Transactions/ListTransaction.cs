namespace KvStore.Simulator.Linearizability.Transactions;

/// <summary>A transaction on lists that only grow. One that was refused is in no history.</summary>
/// <param name="Name">Names it in an explanation.</param>
/// <param name="Call">When it was sent.</param>
/// <param name="Return">When it was answered; null if its outcome is unknown, and then it has no reads.</param>
/// <param name="Steps">Its commands, in order.</param>
internal sealed record ListTransaction(string Name, TimeSpan Call, TimeSpan? Return, IReadOnlyList<ListStep> Steps);

/// <summary>One command of a <see cref="ListTransaction"/>.</summary>
internal closed record ListStep(string Key);

/// <summary>Appends an element that no other step appends.</summary>
internal sealed record ListAppend(string Key, string Element) : ListStep(Key);

/// <summary>Has read the whole list.</summary>
internal sealed record ListRead(string Key, IReadOnlyList<string> Elements) : ListStep(Key);
