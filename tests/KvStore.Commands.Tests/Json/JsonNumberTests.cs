using System.Text;
using KvStore.Commands.Values.Json;

namespace KvStore.Commands.Tests.Json;

public sealed class JsonNumberTests
{
    [Fact]
    public void Powers_of_two_and_ten_and_their_neighbours_keep_their_value()
    {
        var changed =
            from exponent in Enumerable.Range(-1074, 2098)
            from power in new[] { Math.ScaleB(1, exponent), Math.Pow(10, exponent % 309) }
            from real in new[] { power, -power, Math.BitIncrement(power), Math.BitDecrement(power) }
            let text = JsonNumber.OfReal(real).ToString()
            where JsonNumber.Parse(Encoding.ASCII.GetBytes(text)) != JsonNumber.OfReal(real)
            select text;
        changed.ShouldBeEmpty();
    }
}
