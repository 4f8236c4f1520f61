using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Protocol.Tests.Resp;

public sealed class RespValuesTests
{
    [Theory]
    [InlineData(":-7\r\n")]
    [InlineData("_\r\n")]
    [InlineData("$-1\r\n")]
    [InlineData("*-1\r\n")]
    [InlineData("$0\r\n\r\n")]
    [InlineData("$4\r\n*9\r\n\r\n")]
    [InlineData("%2\r\n+a\r\n~1\r\n#t\r\n=5\r\ntxt:b\r\n*2\r\n*0\r\n-ERR c\r\n")]
    public void A_value_is_taken_whole_and_is_refused_if_cut_short(string value)
    {
        ReadOnlyMemory<byte> values = Encoding.ASCII.GetBytes(value + "+next\r\n");
        for (var length = 0; length < value.Length; length++)
        {
            var part = values[..length];
            Assert.Throws<FormatException>(() => RespValues.Take(ref part));
        }

        Assert.Equal(value, Encoding.ASCII.GetString(RespValues.Take(ref values).Span));
        Assert.Equal("+next\r\n", Encoding.ASCII.GetString(values.Span));
    }

    [Theory]
    [InlineData("\r\n")]
    [InlineData("$x\r\n")]
    [InlineData("$-2\r\n")]
    [InlineData("$2147483647\r\na\r\n")]
    [InlineData("%9223372036854775807\r\n")]
    public void A_malformed_value_is_refused(string value)
    {
        ReadOnlyMemory<byte> values = Encoding.ASCII.GetBytes(value);

        Assert.Throws<FormatException>(() => RespValues.Take(ref values));
    }
}
