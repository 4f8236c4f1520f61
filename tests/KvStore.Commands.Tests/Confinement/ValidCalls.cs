using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Races;
using KvStore.Serving.Families.Introspection;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>
/// Calls of every command that an application may send. Only a call that is otherwise valid carries a hostile argument
/// past the parser. They are the samples of the races, and for each option of a command's syntax the first guess that
/// a store accepts.
/// </summary>
internal static class ValidCalls
{
    /// <summary>Enough to find two values that fit together.</summary>
    private const int MaxGuesses = 100;

    private static readonly string[] Guesses = ["1", "1", "1", "0", "2", "a", "f", "g", "$", "1-0", "-", "+"];

    private static readonly Dictionary<string, string[]> ValuesByName = new(StringComparer.Ordinal)
    {
        ["aggregators"] = ["avg"],
        ["alias"] = ["my-alias", "new-alias"],
        ["bytes"] = [Call.Stage("DEL", Call.KeyOf("own:", "string"))],
        ["filter"] = ["a=b"],
        ["function"] = ["exists"],
        ["function-code"] = [World.LibraryOf("mine", "1")],
        ["library-name"] = ["races"],
        ["name"] = [Call.KeyOf("own:", "string")],
        ["numkeys"] = ["1"],
        ["pattern"] = ["own:*"],
        ["query"] = ["*"],
        ["reducer"] = ["max"],
        ["script"] = ["return redis.call('EXISTS', KEYS[1] or 'own:none')"],
        ["serialized-value"] = [Move.Parse("<dump>")[0][0], World.DumpOf(World.LibraryOf("mine", "1"))],
    };

    /// <summary>For commands that the races lack, and whose syntax says too little for a guess.</summary>
    private static readonly Move[] MoreSamples =
    [
        new("FT.CREATE new PREFIX 1 own: SCHEMA f TAG"),
        new("FT.ALTER mine SCHEMA ADD g TAG"),
        new("FT.SEARCH mine * INKEYS 1 K"),
        new("FT.AGGREGATE mine * LOAD 2 @__key @f"),
        new("KVDATA STAGE K id 1 0 x"),
    ];

    private static readonly Lazy<List<(Call Call, bool IsAccepted)>> Found = new(Find);

    public static IEnumerable<Call> All => Found.Value.Select(static found => found.Call);

    public static IEnumerable<CommandSpec> Accepted =>
        Found.Value.Where(static found => found.IsAccepted).Select(static found => found.Call.Spec).Distinct();

    public static IEnumerable<CommandSpec> Commands => StoreCommands.Table.WithSubcommands
        .Where(static spec => !spec.Has(CommandFlags.Admin) && (spec.Subcommands.Count == 0 || spec.Accepts(1)));

    private static List<(Call, bool)> Find()
    {
        using var world = new World(ConfinedUser.Unconfined);
        var sampled = (
            from samples in Samples.ByType
            from move in samples.Value.AllMoves.Concat(samples.Key == "hash" ? MoreSamples : [])
            where move.Commands.Length == 1
            select new Call(move.Specs[0], samples.Key, Call.Rename(move.Commands[0], "own:", samples.Key)))
            .DistinctBy(static call => (call.Spec, call.Words.Length)).ToLookup(static call => call.Spec);
        List<(Call, bool)> found = [];
        foreach (var spec in Commands)
        {
            found.AddRange(sampled[spec].Select(call => Try(world, call)));
            var ofGroup = sampled.Where(calls => calls.Key.Group == spec.Group).SelectMany(static calls => calls);
            var type = sampled[spec].Concat(ofGroup).FirstOrDefault()?.Type ?? "string";
            found.AddRange(FormsOf(spec).Select(form => Guess(world, spec, form, type)));
        }
        return found;
    }

    // A command that creates its key refuses one that exists.
    private static (Call, bool) Try(World world, Call call)
    {
        if (world.Accepts(call))
            return (call, true);
        var creating = call with { Words = Array.ConvertAll(call.Words, w => w == call.Key ? Call.NewKey : w) };
        return call.Spec.Writes && world.Accepts(creating) ? (creating, true) : (call, false);
    }

    private static (Call, bool) Guess(World world, CommandSpec spec, List<Part> form, string type)
    {
        var random = new Random(1);
        var guesses = form.TrueForAll(static part => part.IsToken) ? 1 : MaxGuesses;
        for (var guess = 1; ; guess++)
        {
            var keys = 0;
            var words = form.Select(part => part switch
            {
                { IsToken: true } => part.Text,
                { IsKey: true } => Call.KeyOf("own:", type, keys++ == 0 ? Move.Key : Move.OtherKey),
                { Text: "index" } when spec.Group == "search" => random.Next(2) == 0 ? "mine" : "new",
                _ => random.GetItems(ValuesByName.GetValueOrDefault(part.Text, Guesses), 1)[0],
            });
            var (call, isAccepted) = Try(world, new(spec, type, [.. spec.Name.Split('|'), .. words]));
            if (isAccepted || guess == guesses)
                return (call, isAccepted);
        }
    }

    // The shortest form, and one more for each option and alternative.
    private static List<List<Part>> FormsOf(CommandSpec spec) =>
        FormsOf(SyntaxParser.Parse(spec.Syntax, spec.HasKeys));

    private static List<List<Part>> FormsOf(IReadOnlyList<SyntaxArgument> sequence)
    {
        var each = sequence.Select(FormsOf).ToList();
        List<List<Part>> forms = [[.. each.SelectMany(static own => own[0])]];
        for (var varied = 0; varied < each.Count; varied++)
        {
            foreach (var form in each[varied].Skip(1))
                forms.Add([.. each.SelectMany((own, at) => at == varied ? form : own[0])]);
        }
        return forms;
    }

    private static List<List<Part>> FormsOf(SyntaxArgument argument)
    {
        List<List<Part>> forms = argument.Type switch
        {
            SyntaxArgument.PureToken => [[]],
            SyntaxArgument.OneOf => [.. argument.Arguments.SelectMany(FormsOf)],
            SyntaxArgument.Block => FormsOf(argument.Arguments),
            _ => [[new(argument.Name, IsKey: NamesKey(argument))]],
        };
        if (argument.Token is { } token)
            forms.ForEach(form => form.Insert(0, new(token, IsToken: true)));
        return argument.IsOptional ? [[], .. forms] : forms;
    }

    private static bool NamesKey(SyntaxArgument argument) => argument.Type == SyntaxArgument.Key
        || (argument.Name.Contains("key", StringComparison.Ordinal) && argument.Name != "numkeys");

    /// <summary>A word that stands for itself, or the name of a value.</summary>
    private sealed record Part(string Text, bool IsToken = false, bool IsKey = false);
}
