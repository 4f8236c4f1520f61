using System.Globalization;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>The state of the target's data.</summary>
internal enum FollowPhase
{
    /// <summary>It has a part of a snapshot.</summary>
    Copying,

    /// <summary>It is the source's data at the offset, after any swaps. Only this phase can be resumed.</summary>
    Following,

    /// <summary>It may also have some writes after the offset.</summary>
    Applying,

    /// <summary>It takes no more writes from the source, and its deadlines are being released.</summary>
    Finishing,
}

/// <summary>The position in the source's stream: <c>phase id offset database [ inexact [ swaps ] ]</c>.</summary>
/// <param name="Phase">The state of the data.</param>
/// <param name="ReplicationId">The source's name for its history.</param>
/// <param name="Offset">The bytes of the stream that are applied.</param>
/// <param name="Database">The database that the stream has selected; a resumed stream does not repeat it.</param>
internal sealed record Checkpoint(FollowPhase Phase, string ReplicationId, long Offset, int Database)
{
    /// <summary>Its key in database 0.</summary>
    public const string Key = "kv-import:checkpoint";

    /// <summary>The types of the keys that may differ from the source's, whatever the phase.</summary>
    public InexactTypes Inexact { get; init; }

    /// <summary>The remaining steps of <see cref="PendingSwaps"/>; empty if every database is in its place.</summary>
    public string Swaps { get; init; } = "";

    public bool IsExact => Phase == FollowPhase.Following && Swaps.Length == 0;

    public static FailedException Foreign() => new($"the target's key {Key} was not written by kv import --follow");

    public static Checkpoint Parse(string text) =>
        text.Split(' ') is [var name, var id, var bytes, var number, .. { Length: <= 2 } rest]
        && Enum.TryParse<FollowPhase>(name, out var phase)
        && long.TryParse(bytes, CultureInfo.InvariantCulture, out var offset)
        && int.TryParse(number, CultureInfo.InvariantCulture, out var database)
        && Enum.TryParse<InexactTypes>(rest.FirstOrDefault("0"), out var inexact)
            ? new(phase, id, offset, database) { Inexact = inexact, Swaps = rest.ElementAtOrDefault(1) ?? "" }
            : throw Foreign();

    public override string ToString() => $"{Phase} {ReplicationId} {Offset} {Database}"
        + (Swaps.Length > 0 ? $" {Inexact:D} {Swaps}" : Inexact == InexactTypes.None ? "" : $" {Inexact:D}");
}
