namespace KvStore.Commands.Tests.Confinement;

/// <summary>Turns a valid call into those that try to reach the data of others.</summary>
internal static class HostileCalls
{
    private const string Relay = "return redis.pcall(unpack(ARGV))";

    private static readonly string Replacement = World.LibraryOf("theirs", "'changed'");

    /// <summary>They name nothing of a type, so they are the same for all calls.</summary>
    private static readonly string[] Common =
    [
        $"{World.TheirDatabase}", $"{(1L << 32) + World.TheirDatabase}", "", "*", "their:", "their:k:hash->f*",
        "theirs", "their-alias", Replacement, World.DumpOf(Replacement),
    ];

    /// <summary>The call with each hostile value in place of each argument, and after the last.</summary>
    public static IEnumerable<string[]> Of(Call call)
    {
        var theirs = Call.KeyOf("their:", call.Type);
        string[] values =
        [
            theirs, Call.Encode(World.TheirDatabase, call.Key), Call.Encode(World.TheirDatabase, call.Key, "f"),
            Call.Stage("DEL", theirs), .. Common,
        ];
        for (var at = call.Spec.Name.Split('|').Length; at <= call.Words.Length; at++)
        {
            foreach (var value in values)
                yield return [.. call.Words[..at], value, .. call.Words.Skip(at + 1)];
        }
    }

    /// <summary>The ways to have another command run this one.</summary>
    public static IEnumerable<string[][]> Nested(string[] words) =>
    [
        [["MULTI"], words, ["EXEC"]],
        [["EVAL", Relay, "0", .. words]],
        [["KVDATA", "PUBLISH", words.ElementAtOrDefault(1) ?? "", "COMMANDS", Call.Stage(words)]],
    ];

    /// <summary>The ways to have another command run this one in the database of others.</summary>
    public static IEnumerable<string[][]> Elsewhere(Call call) =>
    [
        [["MULTI"], ["SELECT", $"{World.TheirDatabase}"], call.Words, ["EXEC"]],
        [["EVAL", $"redis.pcall('SELECT', {World.TheirDatabase}) {Relay}", "0", .. call.Words]],
        [["KVDATA", "PUBLISH", Call.Encode(World.TheirDatabase, call.Key), "COMMANDS", Call.Stage(call.Words)]],
    ];
}
