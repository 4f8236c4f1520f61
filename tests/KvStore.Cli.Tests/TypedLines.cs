using System.Text;
using KvStore.Cli.Lines;

namespace KvStore.Cli.Tests;

/// <summary>What a person types, line by line, and the prompts that were shown.</summary>
internal sealed class TypedLines(params string[] lines) : ILineSource
{
    private int _next;

    public List<string> Prompts { get; } = [];

    public Task<byte[]?> ReadAsync(string prompt)
    {
        Prompts.Add(prompt);
        return Task.FromResult(_next < lines.Length ? Encoding.UTF8.GetBytes(lines[_next++]) : null);
    }
}
