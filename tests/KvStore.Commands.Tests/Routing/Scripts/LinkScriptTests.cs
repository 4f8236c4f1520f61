using System.Runtime.CompilerServices;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Routing.Scripts;

/// <summary>Stories of commands that run on other nodes, each a <see cref="GoldenScript"/>.</summary>
public sealed class LinkScriptTests
{
    public static TheoryData<string> Scripts() => new(GoldenScript.In(Folder()));

    [Theory]
    [MemberData(nameof(Scripts))]
    public void A_script_prints_what_it_says(string script)
    {
        var path = Path.Combine(Folder(), script);
        using var stage = new LinkStage();
        GoldenScript.Play(path, stage.Run).ShouldBe(File.ReadAllText(path));
    }

    private static string Folder([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}
