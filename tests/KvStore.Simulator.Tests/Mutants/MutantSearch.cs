using System.Diagnostics;
using System.Globalization;

namespace KvStore.Simulator.Tests.Mutants;

/// <summary>What has to find a deliberate bug, as a line of its file says, in a build that has it.</summary>
internal abstract record MutantSearch
{
    private const string OutOfSight = "Seeds: out of sight: ";

    private MutantSearch()
    {
    }

    /// <summary>What the output says of a bug that was found.</summary>
    public abstract string Sign { get; }

    /// <summary>Reads what a mutant's file says; null for one that is known to be out of sight of everything.</summary>
    public static MutantSearch? Read(IEnumerable<string> comments)
    {
        var stated = comments.Select(static l => l[2..])
            .Single(
                static l => Value(l, "Seeds") is not null
                    || Value(l, "Alone") is not null
                    || Value(l, "Plan") is not null
                    || Value(l, "Quorum") is not null
                    || Value(l, "Linearizable") is not null
                    || Value(l, "Calm") is not null
                    || Value(l, "Leader") is not null
                    || Value(l, "Calm leader") is not null
                    || Value(l, "Collections") is not null
                    || Value(l, "Calm collections") is not null
                    || Value(l, "Groups") is not null
                    || Value(l, "Replicas") is not null
                    || Value(l, "Story") is not null);
        if (stated.StartsWith(OutOfSight, StringComparison.Ordinal))
            return null;
        if (Value(stated, "Story") is { } test)
            return new Story(test);
        if (Value(stated, "Plan") is { } file)
            return new Plan(file);
        if (Value(stated, "Alone") is { } alone)
            return new Clusters(Number(alone), "--nodes", "1");
        if (Value(stated, "Quorum") is { } quorum)
            return new Clusters(Number(quorum), "--quorum");
        if (Value(stated, "Linearizable") is { } linearizable)
            return new Clusters(Number(linearizable), "--linearizable");
        if (Value(stated, "Calm") is { } calm)
            return new Clusters(Number(calm), "--linearizable", "--calm");
        if (Value(stated, "Leader") is { } leader)
            return new Clusters(Number(leader), "--leader");
        if (Value(stated, "Calm leader") is { } calmLeader)
            return new Clusters(Number(calmLeader), "--leader", "--calm");
        if (Value(stated, "Collections") is { } collections)
            return new Clusters(Number(collections), "--collections");
        if (Value(stated, "Calm collections") is { } calmCollections)
            return new Clusters(Number(calmCollections), "--collections", "--calm");
        if (Value(stated, "Groups")?.Split(' ') is [var seeds, .. var options])
            return new Clusters(Number(seeds), ["--groups", .. options]);
        return Value(stated, "Seeds")?.Split(' ') is [var count, .. var modes]
            ? new Clusters(Number(count), modes)
            : new Replicas(Number(Value(stated, "Replicas")!));
    }

    /// <summary>How it is run; the process exits with 1 when the bug was found.</summary>
    public abstract ProcessStartInfo Start();

    private static string? Value(string line, string name) =>
        line.StartsWith(name + ": ", StringComparison.Ordinal) ? line[(name.Length + 2)..] : null;

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    // From seed 1 on, to the first that fails.
    private static ProcessStartInfo Sweep(string command, int seeds, params string[] options) =>
        new(
            "dotnet",
            [
                Mutant.Simulator,
                command,
                "--from",
                "1",
                "--seeds",
                seeds.ToString(CultureInfo.InvariantCulture),
                "--stop",
                .. options,
            ]);

    // A test's full name begins with its project.
    private static ProcessStartInfo TestRun(string test)
    {
        var project = string.Join('.', test.Split('.').Take(3));
        return new ProcessStartInfo(
            "dotnet",
            [
                "vstest",
                Path.Combine(Mutant.Root, "tests", project, "bin/mutants/net11.0", project + ".dll"),
                $"--TestCaseFilter:FullyQualifiedName={test}",
                // Listing the cases of every theory takes longer than most stories.
                "--",
                "xUnit.PreEnumerateTheories=false",
            ]);
    }

    /// <summary>Whole clusters, with options of kv-sim.</summary>
    internal sealed record Clusters(int Seeds, params string[] Options) : MutantSearch
    {
        public override string Sign => "kv-sim replay";

        public override ProcessStartInfo Start() => Sweep("run", Seeds, Options);

        /// <summary>How one of the seeds is run.</summary>
        public ProcessStartInfo Start(string seed) =>
            new("dotnet", [Mutant.Simulator, "run", "--from", seed, "--seeds", "1", .. Options]);
    }

    /// <summary>Replicas alone.</summary>
    internal sealed record Replicas(int Seeds) : MutantSearch
    {
        public override string Sign => "kv-sim replicas";

        public override ProcessStartInfo Start() => Sweep("replicas", Seeds);
    }

    /// <summary>One run of a plan that was written for it, in a file beside the mutants.</summary>
    internal sealed record Plan(string File) : MutantSearch
    {
        public override string Sign => "a violation";

        public override ProcessStartInfo Start() =>
            new("dotnet", [Mutant.Simulator, "replay", "--plan-file", Path.Combine(Mutant.Folder, File)]);
    }

    /// <summary>One test that plays exactly what it takes.</summary>
    internal sealed record Story(string Test) : MutantSearch
    {
        public override string Sign => $"Failed {Test}";

        public override ProcessStartInfo Start() => TestRun(Test);
    }
}
