using System.Runtime.CompilerServices;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Scripts;

/// <summary>Stories of a few replicas, each a <see cref="GoldenScript"/>.</summary>
public sealed class GoldenScriptTests
{
    public static TheoryData<string> Scripts() => new(GoldenScript.In(Folder()));

    [Theory]
    [MemberData(nameof(Scripts))]
    public void A_script_prints_what_it_says(string script)
    {
        var path = Path.Combine(Folder(), script);
        using var stage = new ScriptStage();
        GoldenScript.Play(path, stage.Do).ShouldBe(File.ReadAllText(path));
    }

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
