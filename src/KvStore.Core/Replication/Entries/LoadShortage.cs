namespace KvStore.Core.Replication.Entries;

/// <summary>Why a replica has stopped loading.</summary>
/// <param name="Kind">What it lacks: memory or disk.</param>
/// <param name="UsedBytes">The size of the data that it has.</param>
/// <param name="LimitBytes">The data that it has room for.</param>
/// <param name="NeededBytes">An estimate of the room that it needs.</param>
/// <param name="HasOnlyCopy">True if a restart would lose writes that only this replica has.</param>
public sealed record LoadShortage(BoundKind Kind, long UsedBytes, long LimitBytes, long NeededBytes, bool HasOnlyCopy);
